namespace Gantry.Manager.State.Sqlite;

/// <summary>Rows of the event table, as <c>revision, at, count, checksum, value</c>.</summary>
internal static class EventBatchRowMapper
{
    public const string Columns = "revision, at, count, checksum, value";

    public static bool IsSound(Statement row) =>
        RowChecksum.Compute(row.GetInt64(0), row.GetInt64(1), BitConverter.GetBytes(row.GetInt64(2)), row.GetBytes(4))
        == row.GetInt64(3);

    public static void Bind(Statement insert, EventBatchRow row)
    {
        var newest = row.At.ToUnixTimeMilliseconds();
        long count = row.Count;
        insert
            .Bind(1, row.Revision)
            .Bind(2, newest)
            .Bind(3, count)
            .Bind(4, RowChecksum.Compute(row.Revision, newest, BitConverter.GetBytes(count), row.Value))
            .Bind(5, row.Value);
    }
}
