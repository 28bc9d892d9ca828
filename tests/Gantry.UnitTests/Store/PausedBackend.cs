using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Store.Memory;

namespace Gantry.UnitTests.Store;

/// <summary>
/// A backend that can be slow: while it is paused, commits are accepted but not durable, so an update that begins now
/// is based on the state before them.
/// </summary>
internal sealed class PausedBackend : IStateBackend
{
    private readonly MemoryBackend _memory = new();
    private readonly TaskCompletionSource _blocked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile TaskCompletionSource _running = CreateCompleted();

    public CommitSizeLimits Limits => _memory.Limits;

    /// <summary>Completes when the first commit has to wait.</summary>
    public Task Blocked => _blocked.Task;

    public void Pause() => _running = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Resume() => _running.TrySetResult();

    public Task<StoredState> LoadAsync(CancellationToken ct) => _memory.LoadAsync(ct);

    public async Task CommitAsync(WriteBatch batch)
    {
        if (!_running.Task.IsCompleted)
            _blocked.TrySetResult();
        await _running.Task;
        await _memory.CommitAsync(batch);
    }

    public Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct) =>
        _memory.ReadEventsAsync(query, ct);

    public Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(
        long after,
        long until,
        int limit,
        CancellationToken ct
    ) => _memory.ReadEventRowsAsync(after, until, limit, ct);

    public Task RemoveEventsAsync(long until, CancellationToken ct) => _memory.RemoveEventsAsync(until, ct);

    public ValueTask DisposeAsync()
    {
        Resume();
        return _memory.DisposeAsync();
    }

    private static TaskCompletionSource CreateCompleted()
    {
        var completed = new TaskCompletionSource();
        completed.SetResult();
        return completed;
    }
}
