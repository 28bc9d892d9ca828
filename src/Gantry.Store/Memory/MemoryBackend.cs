using Gantry.Model.Events;
using Gantry.Store.Tables;

namespace Gantry.Store.Memory;

/// <summary>
/// Keeps the state in memory, for tests, scenarios and simulations. May be opened again after its store was closed.
/// </summary>
/// <param name="limits">The limits of another backend, to test under them.</param>
internal sealed class MemoryBackend(CommitSizeLimits? limits = null) : IStateBackend
{
    private readonly Lock _lock = new();
    private readonly List<EventBatch> _events = [];
    private Snapshot _state = new(ClusterRevision.First, StateTables.Empty);

    public CommitSizeLimits Limits { get; } = limits ?? new CommitSizeLimits(Operations: 4_096, Bytes: null);

    public Task<StoredState> LoadAsync(CancellationToken ct)
    {
        lock (_lock)
            return Task.FromResult(StoredState.FromSnapshot(_state));
    }

    public Task CommitAsync(WriteBatch batch)
    {
        lock (_lock)
        {
            if (_state.Revision != batch.Previous)
            {
                throw new StoreUnavailableException(
                    StoreFailureReason.Lost,
                    $"The store is at revision {_state.Revision}, not at {batch.Previous}: another process wrote to it."
                );
            }

            _state = batch.After;
            _events.AddRange(batch.Events);
        }

        return Task.CompletedTask;
    }

    public Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct)
    {
        lock (_lock)
            return Task.FromResult<IReadOnlyList<EventBatch>>([.. _events.Where(b => b.Revision > query.After.Number)]);
    }

    public Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    )
    {
        lock (_lock)
        {
            var rows =
                from batch in _events
                where batch.Revision > after && batch.Revision <= until
                select EventBatchRow.FromBatch(batch);
            return Task.FromResult<IReadOnlyList<EventBatchRow>>([.. rows.Take(limit)]);
        }
    }

    public Task RemoveEventsAsync(long until, CancellationToken ct)
    {
        lock (_lock)
            _events.RemoveAll(b => b.Revision <= until);
        return Task.CompletedTask;
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
