using Gantry.Model.Events;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Gantry.Store.Sqlite;

/// <summary>Stores the cluster's state in one SQLite file, for one manager.</summary>
/// <param name="path">The database file; its folder is created if missing.</param>
/// <param name="reserve">Null for a database that no manager runs on.</param>
internal sealed class SqliteBackend(string path, ReserveFile? reserve = null) : IStateBackend
{
    private readonly DedicatedThread _writing = new("gantry-store-writer");
    private readonly DedicatedThread _background = new("gantry-store-background");
    private DatabaseFile? _file;
    private StoreWriter? _writer;
    private SqliteBackgroundConnection? _reader;
    private Task _checkpoint = Task.CompletedTask;
    private long _objects;

    // 4,096 rows take about 50 ms: the longest that other callers have to wait.
    public CommitSizeLimits Limits { get; } = new(Operations: 4_096, Bytes: 32L << 20);

    /// <summary>Creates a database with this content. If that fails, the caller must discard the file.</summary>
    /// <exception cref="StoreUnavailableException">It cannot be written, or is not new.</exception>
    public static async Task ImportAsync(
        string path,
        Snapshot state,
        IEnumerable<EventBatchRow> events,
        CancellationToken ct
    )
    {
        await using var backend = new SqliteBackend(path);
        await backend.LoadAsync(ct);
        await backend.CommitAsync(WriteBatch.FromSnapshot(state));
        await backend._writing.RunAsync(() =>
        {
            backend.GetWriter().AddEvents(events);
            return true;
        });
    }

    public Task<StoredState> LoadAsync(CancellationToken ct) => _writing.RunAsync(Load);

    public Task CommitAsync(WriteBatch batch) =>
        _writing.RunAsync(() =>
        {
            if (Commit(batch))
                _checkpoint = _background.RunAsync(() => GetReader().Checkpoint());
            reserve?.Refill(batch);
            return true;
        });

    public Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct) =>
        _background.RunAsync(() => GetReader().ReadEvents(query, ct));

    public Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    ) => _background.RunAsync(() => GetReader().ReadEventRows(after, until, limit));

    public Task RemoveEventsAsync(long until, CancellationToken ct) =>
        _writing.RunAsync(() =>
        {
            GetWriter().RemoveEvents(until);
            return true;
        });

    public async ValueTask DisposeAsync()
    {
        await _checkpoint;
        await _background.RunAsync(() => Close(_reader));
        await _background.DisposeAsync();

        // Closed last, so that closing it writes the log into the file.
        await _writing.RunAsync(() =>
        {
            _writing.RunWhenIdle(null);
            return Close(_writer);
        });
        await _writing.DisposeAsync();
        _file?.Dispose();
    }

    private DatabaseFile File =>
        _file ?? throw new InvalidOperationException("The store has not been loaded yet: call LoadAsync first.");

    private SqliteBackgroundConnection GetReader() => _reader ??= new SqliteBackgroundConnection(File);

    // Opened by the first write: until then the loaded store may still be refused, and the file must remain unchanged.
    private StoreWriter GetWriter()
    {
        _writer ??= StoreWriter.Open(File, _objects);
        _writing.RunWhenIdle(_writer.ReleaseCache);
        return _writer;
    }

    /// <inheritdoc cref="StoreWriter.Commit"/>
    private bool Commit(WriteBatch batch)
    {
        while (true)
        {
            try
            {
                return GetWriter().Commit(batch);
            }
            catch (StoreUnavailableException ex) when (ex.Reason == StoreFailureReason.Full)
            {
                if (reserve?.TryRelease(batch) is not true)
                    throw;
            }
        }
    }

    private StoredState Load()
    {
        SqliteLibraryLoader.EnsureLoaded();
        var file = DatabaseFile.Acquire(path);
        try
        {
            file.CreateIfMissing();
            using var database = file.OpenReadOnly();
            var state = StoreLoader.ReadAll(file, database);
            _objects = state.Objects.Count;
            _file = file;
            return state;
        }
        catch (SqliteException ex) when (ex.SqliteErrorCode is raw.SQLITE_BUSY or raw.SQLITE_LOCKED)
        {
            throw new StoreOpenException(
                $"The database '{path}' is in use by another process. Stop that process, then start the server again.",
                ex
            )
            {
                IsInUse = true,
            };
        }
        catch (SqliteException ex)
        {
            throw file.CreateCorruptionError(ex.Message, ex);
        }
        finally
        {
            if (_file is null)
                file.Abandon();
        }
    }

    private static bool Close(IDisposable? connection)
    {
        connection?.Dispose();
        return true;
    }
}
