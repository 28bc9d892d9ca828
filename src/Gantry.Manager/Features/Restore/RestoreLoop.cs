using Gantry.Manager.ImageStore;
using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Restore;

/// <summary>Advances a restore as the nodes report.</summary>
internal sealed class RestoreLoop(StateStore store, BlobStore blobs, TimeProvider time, ILogger<RestoreLoop> log)
    : LeaderLoop(time, log)
{
    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (true)
        {
            await store.WaitUntilAsync(current => current.Settings.IsRestoring, leadership);
            var state = store.Current;
            await store.UpdateAsync(tx => RestoreTransitions.Advance(tx, blobs.Contains, Time.GetUtcNow()), leadership);
            await store.WaitForChangeAsync(state.Revision, leadership);
        }
    }
}
