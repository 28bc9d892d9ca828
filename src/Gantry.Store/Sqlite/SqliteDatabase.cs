using System.Diagnostics.CodeAnalysis;
using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>Opens connections with the store's settings, and runs SQL whose parameters are <c>?1</c>, <c>?2</c> and so on.</summary>
internal static class SqliteDatabase
{
    public static SqliteConnection Open(string path, SqliteOpenMode mode = SqliteOpenMode.ReadWrite)
    {
        // A pooled connection would keep the file and its log open after the store is closed.
        var settings = new SqliteConnectionStringBuilder
        {
            DataSource = path,
            Mode = mode,
            Pooling = false,
            DefaultTimeout = 1,
        };
        var connection = new SqliteConnection(settings.ConnectionString);
        connection.Open();
        return connection;
    }

    [SuppressMessage("Security", "CA2100", Justification = "Callers pass constant SQL, and values as parameters.")]
    public static SqliteCommand Prepare(this SqliteConnection database, string sql) => new(sql, database);

    /// <returns>The number of changed rows.</returns>
    public static int Execute(this SqliteConnection database, string sql)
    {
        using var command = database.Prepare(sql);
        return command.ExecuteNonQuery();
    }

    /// <inheritdoc cref="Execute"/>
    public static int Run(this SqliteCommand command, params object[] values) =>
        Bind(command, values).ExecuteNonQuery();

    /// <summary>Each row is valid until the next one is read.</summary>
    public static IEnumerable<SqliteDataReader> Query(
        this SqliteConnection database,
        string sql,
        params object[] values
    )
    {
        using var command = database.Prepare(sql);
        using var reader = Bind(command, values).ExecuteReader();
        while (reader.Read())
            yield return reader;
    }

    public static long ReadNumber(this SqliteConnection database, string sql) =>
        database.Query(sql).Select(row => row.GetInt64(0)).FirstOrDefault();

    public static List<string> ReadTexts(this SqliteConnection database, string sql) =>
        [.. database.Query(sql).Select(row => row.GetValue(0) as string ?? "")];

    public static byte[] GetBytes(this SqliteDataReader row, int column) => row.GetFieldValue<byte[]>(column);

    private static SqliteCommand Bind(SqliteCommand command, object[] values)
    {
        command.Parameters.Clear();
        foreach (var (index, value) in values.Index())
            command.Parameters.AddWithValue($"?{index + 1}", value);
        return command;
    }
}
