using System.Text;
using SQLitePCL;

namespace Gantry.Manager.State.Sqlite;

/// <summary>
/// A prepared statement that is reused: bind, step, reset. Positions are 1-based for parameters and 0-based for
/// columns, as in SQLite.
/// </summary>
internal sealed class Statement(DatabaseConnection database, sqlite3_stmt handle) : IDisposable
{
    public Statement Bind(int position, long value)
    {
        database.Check(raw.sqlite3_bind_int64(handle, position, value));
        return this;
    }

    public Statement Bind(int position, ReadOnlySpan<byte> utf8)
    {
        // An empty span has a null address, which SQLite treats as NULL.
        database.Check(
            utf8.IsEmpty ? raw.sqlite3_bind_text(handle, position, "") : raw.sqlite3_bind_text(handle, position, utf8)
        );
        return this;
    }

    /// <returns>True when there is a row to read.</returns>
    public bool Step()
    {
        var code = raw.sqlite3_step(handle);
        database.Check(code);
        return code == raw.SQLITE_ROW;
    }

    /// <summary>Runs the statement to its end and resets it for the next values, even after a failure.</summary>
    public void Run()
    {
        try
        {
            while (Step()) { }
        }
        finally
        {
            // Returns the error of the step again, which was already thrown.
            _ = raw.sqlite3_reset(handle);
        }
    }

    public long GetInt64(int column) => raw.sqlite3_column_int64(handle, column);

    /// <summary>Returns the column's bytes, which are valid until the next step.</summary>
    public ReadOnlySpan<byte> GetBytes(int column) => raw.sqlite3_column_blob(handle, column);

    public string GetString(int column) => Encoding.UTF8.GetString(GetBytes(column));

    public void Dispose() => handle.Dispose();
}
