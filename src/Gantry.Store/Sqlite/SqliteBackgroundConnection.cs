using Gantry.Model.Events;
using Gantry.Wire;
using Microsoft.Data.Sqlite;

namespace Gantry.Store.Sqlite;

/// <summary>
/// A second connection for work that must not delay commits: reading events and checkpointing the log into the file.
/// </summary>
internal sealed class SqliteBackgroundConnection(DatabaseFile file) : IDisposable
{
    private SqliteConnection? _database;

    private SqliteConnection Connection => _database ??= SqliteDatabase.Open(file.Path);

    /// <returns>False when the checkpoint failed; the rest is written later.</returns>
    public bool Checkpoint()
    {
        try
        {
            Connection.Execute("PRAGMA wal_checkpoint(PASSIVE)");
            return true;
        }
        catch (SqliteException)
        {
            // Nothing is lost, and commits report a failing disk.
            return false;
        }
    }

    public IReadOnlyList<EventBatch> ReadEvents(EventQuery query, CancellationToken ct) =>
        TranslateErrors(() => Read(query, ct));

    public IReadOnlyList<EventBatchRow> ReadEventRows(long after, long until, int limit) =>
        TranslateErrors(() =>
            Connection
                .Query(
                    "SELECT revision, at, count, value FROM events WHERE revision > ?1 AND revision <= ?2 ORDER BY revision LIMIT ?3",
                    after,
                    until,
                    limit
                )
                .Select(row => new EventBatchRow(
                    row.GetInt64(0),
                    DateTimeOffset.FromUnixTimeMilliseconds(row.GetInt64(1)),
                    row.GetInt32(2),
                    row.GetBytes(3)
                ))
                .ToList()
        );

    public void Dispose() => _database?.Dispose();

    private static List<T> TranslateErrors<T>(Func<List<T>> read)
    {
        try
        {
            return read();
        }
        catch (SqliteException ex)
        {
            throw new StoreUnavailableException(StoreFailureReason.Io, $"Cannot read the events: {ex.Message}", ex);
        }
    }

    private List<EventBatch> Read(EventQuery query, CancellationToken ct)
    {
        // "since" is compared with the newest event of a batch; "until" is left to the reader of single events.
        var rows = Connection.Query(
            $"SELECT {EventBatchRowMapper.Columns} FROM events WHERE revision > ?1 AND at >= ?2 ORDER BY revision {(query.Newest ? "DESC" : "ASC")}",
            query.After.Number,
            query.Since?.ToUnixTimeMilliseconds() ?? long.MinValue
        );

        var batches = new List<EventBatch>();
        var found = 0;
        foreach (var row in rows.TakeWhile(_ => found < query.Limit))
        {
            ct.ThrowIfCancellationRequested();
            if (!EventBatchRowMapper.IsSound(row))
                throw new StoreUnavailableException(
                    StoreFailureReason.Io,
                    $"The events at revision {row.GetInt64(0)} are damaged. Restore the database from a backup."
                );

            var batch = JsonWithoutDefaults.Read<EventBatch>(row.GetBytes(4));
            var taken = batch.Events.Count(query.Matches);
            if (taken == 0)
                continue;
            batches.Add(batch);
            found += taken;
        }

        if (query.Newest)
            batches.Reverse();
        return batches;
    }
}
