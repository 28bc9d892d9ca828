using System.Buffers.Binary;
using System.Text;
using Gantry.Host.Files;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gantry.Store.Sqlite;

/// <summary>
/// The database file: created atomically, inspected without modifying it before use, and locked by one process.
/// </summary>
internal sealed class DatabaseFile : IDisposable
{
    private const int NoCheckpointOnClose = 1006;
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    // https://www.sqlite.org/fileformat2.html: "SQLite format 3", a zero, ..., 18 and 19: format versions, 2 is WAL.
    private static readonly byte[] Magic = Encoding.ASCII.GetBytes("SQLite format 3\0");

    private readonly FileStream _lock;
    private readonly bool _createdLock;

    private DatabaseFile(string path, FileStream @lock, bool createdLock)
    {
        Path = path;
        _lock = @lock;
        _createdLock = createdLock;
    }

    public string Path { get; }

    public string LogPath => Path + "-wal";

    public long LogBytes => new FileInfo(LogPath) is { Exists: true } log ? log.Length : 0;

    /// <exception cref="StoreOpenException">Another process has locked the file, or its folder cannot be written.</exception>
    public static DatabaseFile Acquire(string path)
    {
        if (System.IO.Path.GetDirectoryName(System.IO.Path.GetFullPath(path)) is { } folder)
            Directory.CreateDirectory(folder, OwnerOnly | UnixFileMode.UserExecute);

        var lockPath = path + ".lock";
        var makesLock = !File.Exists(lockPath);
        var options = new FileStreamOptions
        {
            Mode = FileMode.OpenOrCreate,
            Access = FileAccess.ReadWrite,
            Share = FileShare.None,
            UnixCreateMode = OwnerOnly,
        };
        try
        {
            return new DatabaseFile(path, new FileStream(lockPath, options), makesLock);
        }
        catch (IOException ex) when (!ex.IsLocked())
        {
            throw new StoreOpenException($"Cannot write to the folder of the database '{path}': {ex.Message}", ex);
        }
        catch (IOException ex)
        {
            throw new StoreOpenException(
                $"The database '{path}' is in use by another process. Stop that process, or use a different --data-dir.",
                ex
            )
            {
                IsInUse = true,
            };
        }
    }

    /// <summary>Creates the file under a temporary name first: a crash leaves a complete store or none.</summary>
    public void CreateIfMissing()
    {
        if (File.Exists(Path))
            return;
        if (File.Exists(LogPath))
            throw new StoreOpenException(
                $"The database '{Path}' is missing, but its write-ahead log '{LogPath}' exists. Restore the database from a backup, or move the log away to start with an empty database."
            );

        var unfinished = Path + ".new";
        foreach (
            var leftover in (string[])[unfinished, unfinished + "-wal", unfinished + "-shm", unfinished + "-journal"]
        )
            File.Delete(leftover);
        new FileStream(
            unfinished,
            new FileStreamOptions
            {
                Mode = FileMode.CreateNew,
                Access = FileAccess.Write,
                UnixCreateMode = OwnerOnly,
            }
        ).Dispose();
        using (var database = SqliteDatabase.Open(unfinished))
            Schema.Create(database);
        File.Move(unfinished, Path);
    }

    /// <summary>Opens a connection that reads the file and its log without modifying either.</summary>
    /// <exception cref="StoreOpenException">
    /// The file is not a Gantry store, is of a newer version, or is damaged.
    /// </exception>
    public SqliteConnection OpenReadOnly()
    {
        CheckHeader();
        var hasLog = LogBytes > 0;

        // SQLite takes no lock on an immutable database, and creates no file beside it.
        var database = hasLog
            ? SqliteDatabase.Open(Path)
            : SqliteDatabase.Open($"file:{Uri.EscapeDataString(Path)}?immutable=1", SqliteOpenMode.ReadOnly);
        try
        {
            if (hasLog)
            {
                // Otherwise closing writes the log into the file. Exclusive mode keeps the log's index in memory.
                raw.sqlite3_db_config(database.Handle, NoCheckpointOnClose, 1, out _);
                database.Execute("PRAGMA locking_mode=EXCLUSIVE");
            }

            CheckSchema(database);
            if (database.ReadTexts("PRAGMA quick_check(1)") is not ["ok"] and var problems)
                throw CreateCorruptionError(string.Join("; ", problems));
            return database;
        }
        catch
        {
            database.Dispose();
            throw;
        }
    }

    public StoreOpenException CreateCorruptionError(string description, Exception? inner = null) =>
        new(
            $"The database '{Path}' is damaged: {description.TrimEnd('.')}. Nothing was changed. Restore a backup, or move the file away to start with an empty database. Running containers are not affected.",
            inner
        );

    /// <summary>Releases a store that was refused, and leaves no files beside it.</summary>
    public void Abandon()
    {
        // Deleted while still locked, so that no other process can lock a file that is about to be deleted.
        if (_createdLock)
            File.Delete(_lock.Name);
        Dispose();
    }

    public void Dispose() => _lock.Dispose();

    private void CheckHeader()
    {
        Span<byte> header = stackalloc byte[100];
        int length;
        using (var file = File.OpenRead(Path))
            length = file.ReadAtLeast(header, header.Length, throwOnEndOfStream: false);

        if (!header[..length].StartsWith(Magic))
            throw new StoreOpenException(
                $"'{Path}' is not an SQLite database. Restore a backup, or move the file away to start with an empty database."
            );
        if (length < header.Length || BinaryPrimitives.ReadUInt16BigEndian(header[18..]) != 0x0202)
            throw CreateCorruptionError("its header was not written by Gantry");
    }

    private void CheckSchema(SqliteConnection database)
    {
        if (database.ReadNumber("PRAGMA application_id") != Schema.ApplicationId)
            throw new StoreOpenException(
                $"'{Path}' is the database of another program. Move the file away, or use a different --data-dir."
            );

        var version = SchemaUpgrader.ReadVersion(database);
        if (version > Schema.Version)
        {
            throw new StoreOpenException(
                $"'{Path}' was written by a newer version of Gantry (schema {version}; this version supports {Schema.Version}). Install the newer version, or restore a backup made by this version."
            );
        }

        var tables = database.ReadTexts("SELECT sql FROM sqlite_schema ORDER BY name");
        if (!tables.SequenceEqual(SchemaUpgrader.GetTables(version)))
            throw CreateCorruptionError("its tables do not match its schema version");
    }
}
