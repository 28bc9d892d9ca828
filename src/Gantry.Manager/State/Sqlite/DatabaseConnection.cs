using SQLitePCL;

namespace Gantry.Manager.State.Sqlite;

/// <summary>One SQLite connection, used by one thread at a time.</summary>
internal sealed class DatabaseConnection : IDisposable
{
    private const int NoCheckpointOnClose = 1006;

    private readonly sqlite3 _handle;

    private DatabaseConnection(sqlite3 handle) => _handle = handle;

    /// <summary>False within a transaction.</summary>
    public bool IsIdle => raw.sqlite3_get_autocommit(_handle) != 0;

    public int Changes => raw.sqlite3_changes(_handle);

    public static DatabaseConnection Open(string path) => Open(path, raw.SQLITE_OPEN_READWRITE);

    /// <summary>
    /// Opens the file alone, read-only: no log, no locks, no files created beside it. For a file that no process has
    /// open.
    /// </summary>
    public static DatabaseConnection OpenImmutable(string path) =>
        Open($"file:{Uri.EscapeDataString(path)}?immutable=1", raw.SQLITE_OPEN_READONLY | raw.SQLITE_OPEN_URI);

    /// <summary>Reads the file including a log left by a crash, and modifies neither.</summary>
    public static DatabaseConnection OpenReadOnlyWithLog(string path)
    {
        var database = Open(path);
        try
        {
            // Otherwise closing writes the log into the file. Exclusive mode keeps the log's index in memory instead of
            // a file.
            raw.sqlite3_db_config(database._handle, NoCheckpointOnClose, 1, out _);
            database.Execute("PRAGMA locking_mode=EXCLUSIVE");
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    public Statement Prepare(string sql)
    {
        Check(raw.sqlite3_prepare_v2(_handle, sql, out var statement));
        return new Statement(this, statement);
    }

    public void Execute(string sql)
    {
        using var statement = Prepare(sql);
        while (statement.Step()) { }
    }

    public long ReadNumber(string sql)
    {
        using var statement = Prepare(sql);
        return statement.Step() ? statement.GetInt64(0) : 0;
    }

    public List<string> ReadTexts(string sql)
    {
        using var statement = Prepare(sql);
        var texts = new List<string>();
        while (statement.Step())
            texts.Add(statement.GetString(0));
        return texts;
    }

    /// <summary>Writes as much of the log into the file as possible while others read and write.</summary>
    public void CheckpointPassively() =>
        Check(raw.sqlite3_wal_checkpoint_v2(_handle, "main", raw.SQLITE_CHECKPOINT_PASSIVE, out _, out _));

    /// <summary>Writes the whole log into the file and truncates it. For the writer.</summary>
    public void CheckpointFully() =>
        Check(raw.sqlite3_wal_checkpoint_v2(_handle, "main", raw.SQLITE_CHECKPOINT_TRUNCATE, out _, out _));

    public void Check(int code)
    {
        if (code is not (raw.SQLITE_OK or raw.SQLITE_ROW or raw.SQLITE_DONE))
            throw new SqliteException(
                raw.sqlite3_extended_errcode(_handle),
                raw.sqlite3_errmsg(_handle).utf8_to_string()
            );
    }

    public void Dispose() => _handle.Dispose();

    private static DatabaseConnection Open(string name, int flags)
    {
        var code = raw.sqlite3_open_v2(name, out var handle, flags | raw.SQLITE_OPEN_NOMUTEX, null);
        var database = new DatabaseConnection(handle);
        try
        {
            database.Check(code);
            raw.sqlite3_extended_result_codes(handle, 1);
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }
}
