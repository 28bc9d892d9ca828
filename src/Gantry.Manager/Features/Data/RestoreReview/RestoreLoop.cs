using Gantry.Manager.BlobStorage;
using Gantry.Manager.Leadership;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.RestoreReview;

/// <summary>Advances a restore as the nodes report.</summary>
internal sealed class RestoreLoop(StateStore store, BlobStore blobs, TimeProvider time, ILogger<RestoreLoop> log)
    : SnapshotLoop(store, time, log)
{
    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (state.Settings.IsRestoring)
            await Store.UpdateAsync(tx => RestoreTransitions.Advance(tx, blobs.Contains, Time.GetUtcNow()), ct);
        return null;
    }
}
