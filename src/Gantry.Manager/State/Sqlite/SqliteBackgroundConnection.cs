using Gantry.Model.Events;
using Gantry.Model.Wire;

namespace Gantry.Manager.State.Sqlite;

/// <summary>
/// A second connection for work that must not delay commits: reading events and checkpointing the log into the file.
/// </summary>
internal sealed class SqliteBackgroundConnection(DatabaseFile file) : IDisposable
{
    private DatabaseConnection? _database;

    private DatabaseConnection Connection => _database ??= DatabaseConnection.Open(file.Path);

    /// <returns>False when the checkpoint failed; the rest is written later.</returns>
    public bool Checkpoint()
    {
        try
        {
            Connection.CheckpointPassively();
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
        {
            using var rows = Connection.Prepare(
                "SELECT revision, at, count, value FROM events WHERE revision > ?1 AND revision <= ?2 ORDER BY revision LIMIT ?3"
            );
            rows.Bind(1, after).Bind(2, until).Bind(3, limit);
            var found = new List<EventBatchRow>();
            while (rows.Step())
                found.Add(
                    new EventBatchRow(
                        rows.GetInt64(0),
                        DateTimeOffset.FromUnixTimeMilliseconds(rows.GetInt64(1)),
                        (int)rows.GetInt64(2),
                        rows.GetBytes(3).ToArray()
                    )
                );
            return found;
        });

    public void Dispose() => _database?.Dispose();

    private static List<T> TranslateErrors<T>(Func<List<T>> read)
    {
        try
        {
            return read();
        }
        catch (SqliteException ex)
        {
            throw new StoreUnavailableException(StoreFailureReason.Io, $"Cannot read the events: {ex.Message}.", ex);
        }
    }

    private List<EventBatch> Read(EventQuery query, CancellationToken ct)
    {
        // "since" is compared with the newest event of a batch; "until" is left to the reader of single events.
        using var rows = Connection.Prepare(
            $"SELECT {EventBatchRowMapper.Columns} FROM events WHERE revision > ?1 AND at >= ?2 ORDER BY revision {(query.Newest ? "DESC" : "ASC")}"
        );
        rows.Bind(1, query.After.Number).Bind(2, query.Since?.ToUnixTimeMilliseconds() ?? long.MinValue);

        var batches = new List<EventBatch>();
        for (var found = 0; found < query.Limit && rows.Step(); )
        {
            ct.ThrowIfCancellationRequested();
            if (!EventBatchRowMapper.IsSound(rows))
                throw new StoreUnavailableException(
                    StoreFailureReason.Io,
                    $"The events at revision {rows.GetInt64(0)} are damaged. Restore the database from a backup."
                );

            var batch = JsonWithoutDefaults.Read<EventBatch>(rows.GetBytes(4));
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
