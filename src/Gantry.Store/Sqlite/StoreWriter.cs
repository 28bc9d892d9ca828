using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gantry.Store.Sqlite;

/// <summary>The only connection that writes.</summary>
internal sealed class StoreWriter : IDisposable
{
    // A checkpoint by the writer is the longest wait there is, and an unlimited log the worst disk use.
    private const long MaxLogBytes = 64L << 20;

    // This much is written into the file in the background at once: a few milliseconds of disk time.
    private const long CheckpointIntervalBytes = 4L << 20;

    private const int PageBytes = 4_096;

    // SQLITE_IOERR_SHMSIZE: a full disk has this code if the index of the log cannot grow.
    private const int IndexCannotGrow = 4_874;

    private readonly DatabaseFile _file;
    private readonly SqliteConnection _database;
    private readonly SqliteCommand _advance;
    private readonly SqliteCommand _put;
    private readonly SqliteCommand _remove;
    private readonly SqliteCommand _addEvents;
    private long _objects;
    private long _sinceCheckpoint;

    private StoreWriter(DatabaseFile file, SqliteConnection database, long objects)
    {
        _file = file;
        _database = database;
        _objects = objects;
        _advance = database.Prepare(
            "UPDATE meta SET epoch = ?1, revision = ?2, objects = ?3, checksum = ?4 WHERE id = 1 AND epoch = ?5 AND revision = ?6"
        );
        _put = database.Prepare(ObjectRowWriter.Put);
        _remove = database.Prepare("DELETE FROM objects WHERE kind = ?1 AND place = ?2 AND key = ?3");
        _addEvents = database.Prepare(
            $"INSERT INTO events ({EventBatchRowMapper.Columns}) VALUES ({EventBatchRowMapper.Values})"
        );
    }

    /// <param name="objects">The number of objects in the store.</param>
    public static StoreWriter Open(DatabaseFile file, long objects) =>
        TranslateErrors(() =>
        {
            var database = SqliteDatabase.Open(file.Path);
            try
            {
                database.Execute("PRAGMA journal_mode=WAL");
                database.Execute("PRAGMA synchronous=FULL");
                database.Execute("PRAGMA wal_autocheckpoint=0");
                database.Execute("PRAGMA busy_timeout=5000");
                database.Execute("PRAGMA cache_size=-32768");
                SchemaUpgrader.Upgrade(database);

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
        _advance.Dispose();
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
        catch (SqliteException ex)
            when (ex.SqliteErrorCode == raw.SQLITE_FULL || ex.SqliteExtendedErrorCode == IndexCannotGrow)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Full,
                $"The disk with the database is full: {ex.Message} The change was not saved. Free some disk space, then retry.",
                ex
            );
        }
        catch (SqliteException ex)
        {
            throw new StoreUnavailableException(
                StoreFailureReason.Io,
                $"Cannot write to the database: {ex.Message} The change was not saved.",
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
                if (raw.sqlite3_get_autocommit(_database.Handle) == 0)
                    _database.Execute("ROLLBACK");
            }
        });

    private void Write(WriteBatch batch)
    {
        var objects = _objects + batch.CountAddedObjects();
        var after = batch.After.Revision;
        var changed = _advance.Run(
            after.Epoch,
            after.Number,
            objects,
            Schema.ComputeMetaChecksum(after, objects),
            batch.Previous.Epoch,
            batch.Previous.Number
        );
        if (changed != 1)
            throw new StoreUnavailableException(
                StoreFailureReason.Lost,
                $"Another process has written to the database '{_file.Path}': it is no longer at revision {batch.Previous}."
            );

        foreach (var (write, modifiedAt) in batch.Writes)
            Write(write, modifiedAt);

        Write(batch.Events.Select(EventBatchRow.FromBatch));
    }

    private void Write(IEnumerable<EventBatchRow> events)
    {
        foreach (var row in events)
            EventBatchRowMapper.Insert(_addEvents, row);
    }

    private void Write(StoreWrite write, long modifiedAt)
    {
        var kind = (long)write.Key.Kind;
        var place = Schema.GetPartition(write.Value);
        if (write.Old is not null && (write.Value is null || Schema.GetPartition(write.Old) != place))
            _remove.Run(kind, Schema.GetPartition(write.Old), write.Key.Text);

        if (write.Bytes is { } value)
            ObjectRowWriter.Write(_put, place, write.Key.Text, new StoredObject(write.Key.Kind, modifiedAt, value));
    }

    private void TruncateLog()
    {
        try
        {
            _database.Execute("PRAGMA wal_checkpoint(TRUNCATE)");
        }
        catch (SqliteException)
        {
            // The change is durable in the log; the next commit tries again.
        }
    }
}
