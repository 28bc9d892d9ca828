using Gantry.Model.Events;
using Gantry.Model.Wire;

namespace Gantry.Manager.State.Sqlite;

/// <summary>Rows of the event table, as <c>revision, at, count, checksum, value</c>.</summary>
internal static class EventBatchRowMapper
{
    public const string Columns = "revision, at, count, checksum, value";

    public static bool IsSound(Statement row) =>
        RowChecksum.Compute(row.GetInt64(0), row.GetInt64(1), BitConverter.GetBytes(row.GetInt64(2)), row.GetBytes(4))
        == row.GetInt64(3);

    public static void Bind(Statement insert, EventBatch batch)
    {
        var value = JsonWithoutDefaults.WriteBytes(batch);
        var newest = batch.Events.Max(e => e.At).ToUnixTimeMilliseconds();
        long count = batch.Events.Count;
        insert
            .Bind(1, batch.Revision)
            .Bind(2, newest)
            .Bind(3, count)
            .Bind(4, RowChecksum.Compute(batch.Revision, newest, BitConverter.GetBytes(count), value))
            .Bind(5, value);
    }
}
