using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Memory;

namespace Gantry.UnitTests.Store;

/// <summary>A memory backend whose commits take as long as a test wants.</summary>
internal sealed class SlowDiskBackend : IStateBackend
{
    private readonly MemoryBackend _inner = new();

    /// <summary>Every commit waits for this, and fails if it fails.</summary>
    public Task Flush { get; set; } = Task.CompletedTask;

    public CommitSizeLimits Limits => _inner.Limits;

    public async Task CommitAsync(WriteBatch batch)
    {
        await Flush;
        await _inner.CommitAsync(batch);
    }

    public Task<StoredState> LoadAsync(CancellationToken ct) => _inner.LoadAsync(ct);

    public Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct) =>
        _inner.ReadEventsAsync(query, ct);

    public Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    ) => _inner.ReadEventRowsAsync(after, until, limit, ct);

    public Task RemoveEventsAsync(long until, CancellationToken ct) => _inner.RemoveEventsAsync(until, ct);

    public ValueTask DisposeAsync() => _inner.DisposeAsync();
}
