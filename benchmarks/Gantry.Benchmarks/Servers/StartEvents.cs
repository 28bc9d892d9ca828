using Gantry.Worker.Docker;

namespace Gantry.Benchmarks.Servers;

/// <summary>Records the engine's start events for containers with a label.</summary>
internal sealed class StartEvents : IAsyncDisposable
{
    private readonly CancellationTokenSource _endedCts = new();
    private readonly TaskCompletionSource<long> _last = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly int _count;
    private readonly TimeProvider _time;
    private readonly Task _listening;

    private StartEvents(DockerEngine engine, string label, int count, TimeProvider time)
    {
        _count = count;
        _time = time;
        var filter = EngineObjectFilter.FromLabel(label).With("type", "container").With("event", "start");
        _listening = ListenAsync(engine, filter);
    }

    /// <summary>Starts listening. Call it before the containers are requested.</summary>
    /// <param name="label"><c>key=value</c>.</param>
    public static StartEvents Listen(DockerEngine engine, string label, int count, TimeProvider time) =>
        new(engine, label, count, time);

    /// <returns>Timestamp of the last one that was counted.</returns>
    public Task<long> LastAsync(CancellationToken ct) => _last.Task.WaitAsync(TimeSpan.FromMinutes(2), _time, ct);

    public async ValueTask DisposeAsync()
    {
        await _endedCts.CancelAsync();
        await _listening;
        _endedCts.Dispose();
    }

    private async Task ListenAsync(DockerEngine engine, EngineObjectFilter filter)
    {
        var seen = 0;
        try
        {
            await foreach (
                var _ in engine.WatchEventsAsync(filter, EngineTimestamp.From(_time.GetUtcNow()), _endedCts.Token)
            )
            {
                if (++seen == _count)
                    _last.TrySetResult(_time.GetTimestamp());
            }
        }
        catch (OperationCanceledException)
        {
            // Disposed.
        }
        catch (EngineException ex)
        {
            _last.TrySetException(ex);
        }
    }
}
