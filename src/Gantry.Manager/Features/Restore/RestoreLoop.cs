using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Restore;

/// <summary>Advances a restore as the nodes report.</summary>
internal sealed class RestoreLoop(StateStore store, TimeProvider time, ILogger<RestoreLoop> log) : LeaderLoop(time, log)
{
    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (store.Current is { Settings.IsRestoring: true } state)
        {
            await store.UpdateAsync(tx => RestoreTransitions.Advance(tx, Time.GetUtcNow()), leadership);
            await store.WaitForChangeAsync(state.Revision, leadership);
        }

        // A restore begins only while the server is stopped.
        await Task.Delay(Timeout.InfiniteTimeSpan, Time, leadership);
    }
}
