using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>Rows of the event table, as <c>revision, at, count, checksum, value</c>.</summary>
internal static class EventBatchRowMapper
{
    public const string Columns = "revision, at, count, checksum, value";

    /// <summary>The parameters that <see cref="Insert"/> sets.</summary>
    public const string Values = "?1, ?2, ?3, ?4, CAST(?5 AS TEXT)";

    public static bool IsSound(SqliteDataReader row) =>
        RowChecksum.Compute(row.GetInt64(0), row.GetInt64(1), BitConverter.GetBytes(row.GetInt64(2)), row.GetBytes(4))
        == row.GetInt64(3);

    public static void Insert(SqliteCommand insert, EventBatchRow row)
    {
        var newest = row.At.ToUnixTimeMilliseconds();
        long count = row.Count;
        insert.Run(
            row.Revision,
            newest,
            count,
            RowChecksum.Compute(row.Revision, newest, BitConverter.GetBytes(count), row.Value),
            row.Value
        );
    }
}
