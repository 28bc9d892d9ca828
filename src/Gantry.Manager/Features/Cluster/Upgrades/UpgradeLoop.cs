using Gantry.Manager.Changes;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Cluster.Upgrades;

/// <summary>Upgrades one node at a time, each in an operation. All progress is stored, because the leader restarts too.</summary>
internal sealed class UpgradeLoop(
    StateStore store,
    ServerRuntimeStatus server,
    TimeProvider time,
    IdGenerator ids,
    ILogger<UpgradeLoop> log
) : SnapshotLoop(store, time, log)
{
    protected override TimeSpan MinInterval => TimeSpan.FromMilliseconds(250);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        if (UpgradeTransitions.FindRunning(state) is not null)
            await Store.UpdateAsync(
                tx =>
                    UpgradeTransitions.Advance(
                        new ChangeContext(tx, Actor.Manager, Time.GetUtcNow(), ids),
                        server.NodeId()
                    ),
                ct
            );
        return null;
    }
}
