namespace Gantry.Manager.State.Sqlite;

/// <summary>The only connection that writes.</summary>
internal sealed class StoreWriter : IDisposable
{
    // A checkpoint by the writer is the longest wait there is, and an unlimited log the worst disk use: spine.md
    // section 6.
    private const long MaxLogBytes = 64L << 20;

    // This much is written into the file in the background at once: a few milliseconds of disk time.
    private const long CheckpointIntervalBytes = 4L << 20;

    private const int PageBytes = 4_096;

    private readonly DatabaseFile _file;
    private readonly DatabaseConnection _database;
    private readonly Statement _moveOn;
    private readonly Statement _put;
    private readonly Statement _remove;
    private readonly Statement _addEvents;
    private long _objects;
    private long _sinceCheckpoint;

    private StoreWriter(DatabaseFile file, DatabaseConnection database, long objects)
    {
        _file = file;
        _database = database;
        _objects = objects;
        _moveOn = database.Prepare(
            "UPDATE meta SET epoch = ?1, revision = ?2, objects = ?3, checksum = ?4 WHERE id = 1 AND epoch = ?5 AND revision = ?6"
        );
        _put = database.Prepare(
            "INSERT INTO objects (kind, place, key, modified, checksum, value) VALUES (?1, ?2, ?3, ?4, ?5, ?6) "
                + "ON CONFLICT (kind, place, key) DO UPDATE SET modified = excluded.modified, checksum = excluded.checksum, value = excluded.value"
        );
        _remove = database.Prepare("DELETE FROM objects WHERE kind = ?1 AND place = ?2 AND key = ?3");
        _addEvents = database.Prepare(
            $"INSERT INTO events ({EventBatchRowMapper.Columns}) VALUES (?1, ?2, ?3, ?4, ?5)"
        );
    }

    /// <param name="objects">The number of objects in the store.</param>
    public static StoreWriter Open(DatabaseFile file, long objects) =>
        TranslateErrors(() =>
        {
            var database = DatabaseConnection.Open(file.Path);
            try
            {
                database.Execute("PRAGMA journal_mode=WAL");
                database.Execute("PRAGMA synchronous=FULL");
                database.Execute("PRAGMA wal_autocheckpoint=0");
                database.Execute("PRAGMA busy_timeout=5000");
                database.Execute("PRAGMA cache_size=-32768");

                return new StoreWriter(file, database, objects);
            }
            catch
            {
                database.Dispose();
                throw;
            }
        });

    /// <returns>True when the log has grown enough for a checkpoint in the background.</returns>
    /// <exception cref="StoreUnavailableException">Nothing was saved.</exception>
    public bool Commit(WriteBatch batch)
    {
        RunInTransaction(() => Write(batch));
        _objects += batch.CountAddedObjects();
        if (_file.LogBytes > MaxLogBytes)
            TruncateLog();

        _sinceCheckpoint += batch.Writes.Sum(w => PageBytes + (w.Write.Bytes?.Length ?? 0));
        if (_sinceCheckpoint < CheckpointIntervalBytes)
            return false;

        _sinceCheckpoint = 0;
        return true;
    }

    public void AddEvents(IEnumerable<EventBatchRow> events) => RunInTransaction(() => Write(events));

    public void RemoveEvents(long until) =>
        RunInTransaction(() => _database.Execute($"DELETE FROM events WHERE revision <= {until}"));

    /// <summary>Frees the cached pages, up to 32 MiB, which SQLite would keep until the connection is closed.</summary>
    public void ReleaseCache()
    {
        try
        {
            _database.Execute("PRAGMA shrink_memory");
        }
        catch (SqliteException)
        {
            // Only memory is at stake, and commits report a failing database.
        }
    }

    public void Dispose()
    {
        _moveOn.Dispose();
        _put.Dispose();
        _remove.Dispose();
        _addEvents.Dispose();
        _database.Dispose();
    }

    private static T TranslateErrors<T>(Func<T> work)
    {
        try
        {
            return work();
        }
        catch (SqliteException ex) when (ex.IsFull)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Full,
                $"The disk with the database is full: {ex.Message}. The change was not saved. Free some disk space, then retry.",
                ex
            );
        }
        catch (SqliteException ex)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Io,
                $"Cannot write to the database: {ex.Message}. The change was not saved.",
                ex
            );
        }
    }

    private void RunInTransaction(Action work) =>
        TranslateErrors(() =>
        {
            _database.Execute("BEGIN IMMEDIATE");
            try
            {
                work();
                _database.Execute("COMMIT");
                return true;
            }
            finally
            {
                // Some errors roll back automatically, others do not.
                if (!_database.IsIdle)
                    _database.Execute("ROLLBACK");
            }
        });

    private void Write(WriteBatch batch)
    {
        var objects = _objects + batch.CountAddedObjects();
        var after = batch.After.Revision;
        _moveOn
            .Bind(1, after.Epoch)
            .Bind(2, after.Number)
            .Bind(3, objects)
            .Bind(4, Schema.ComputeMetaChecksum(after, objects))
            .Bind(5, batch.Previous.Epoch)
            .Bind(6, batch.Previous.Number)
            .Run();
        if (_database.Changes != 1)
            throw new StoreUnavailableException(
                StoreFailureReason.Lost,
                $"Another process has written to the database '{_file.Path}': it is no longer at revision {batch.Previous}."
            );

        Span<byte> name = stackalloc byte[SqliteRowKey.MaxBytes];
        foreach (var (write, modifiedAt) in batch.Writes)
            Write(write, modifiedAt, name);

        Write(batch.Events.Select(EventBatchRow.FromBatch));
    }

    private void Write(IEnumerable<EventBatchRow> events)
    {
        foreach (var row in events)
        {
            EventBatchRowMapper.Bind(_addEvents, row);
            _addEvents.Run();
        }
    }

    private void Write(StoreWrite write, long modifiedAt, Span<byte> buffer)
    {
        var kind = (long)write.Key.Kind;
        var place = Schema.GetPartition(write.Value);
        if (write.Old is not null && (write.Value is null || Schema.GetPartition(write.Old) != place))
        {
            var old = SqliteRowKey.Create(Schema.GetPartition(write.Old), write.Key.Text, buffer);
            _remove.Bind(1, kind).Bind(2, old.Place).Bind(3, old.Key).Run();
        }

        if (write.Bytes is { } value)
        {
            var name = SqliteRowKey.Create(place, write.Key.Text, buffer);
            _put.Bind(1, kind)
                .Bind(2, name.Place)
                .Bind(3, name.Key)
                .Bind(4, modifiedAt)
                .Bind(5, RowChecksum.Compute(kind, modifiedAt, name.Whole, value))
                .Bind(6, value)
                .Run();
        }
    }

    private void TruncateLog()
    {
        try
        {
            _database.CheckpointFully();
        }
        catch (SqliteException)
        {
            // The change is durable in the log; the next commit tries again.
        }
    }
}
