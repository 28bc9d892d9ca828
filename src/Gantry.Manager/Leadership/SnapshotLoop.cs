using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Leadership;

/// <summary>A loop that looks at the state whenever it changes, and at the time that its last pass has asked for.</summary>
internal abstract class SnapshotLoop(StateStore store, TimeProvider time, ILogger log) : LeaderLoop(time, log)
{
    protected StateStore Store => store;

    /// <summary>The pause after each pass. It lets a burst of changes share the next one.</summary>
    protected virtual TimeSpan MinInterval => TimeSpan.Zero;

    /// <summary>By default a loop waits during a restore, because the state may be outdated.</summary>
    protected virtual bool RunsDuringRestore => false;

    /// <returns>The longest time to wait for a change after the pause; null for no limit.</returns>
    protected abstract Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct);

    /// <summary>Ends the work that passes have started, when the loop stops or fails.</summary>
    protected virtual Task StopAsync() => Task.CompletedTask;

    protected sealed override async Task WatchAsync(CancellationToken leadership)
    {
        try
        {
            while (true)
            {
                var state = store.Current;
                var timeout =
                    RunsDuringRestore || !state.Settings.IsRestoring ? await ReconcileAsync(state, leadership) : null;
                await Task.Delay(MinInterval, Time, leadership);
                await store.TryWaitForChangeAsync(
                    state.Revision,
                    timeout ?? Timeout.InfiniteTimeSpan,
                    Time,
                    leadership
                );
            }
        }
        finally
        {
            await StopAsync();
        }
    }
}
