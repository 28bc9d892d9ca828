using Gantry.Manager.Features.Data.VolumeMoves;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>Removes the standby copies that were used or replaced, or that no service asks for, while the home has the data.</summary>
internal sealed partial class StandbyCleanupLoop(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    ILogger<StandbyCleanupLoop> log
) : SnapshotLoop(store, time, log)
{
    private readonly ILogger _log = log;

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(10);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var copies = DataInventory.Read(state).OnNodes.Where(copy => copy.Kind == DataCopyKind.Standby);
        foreach (var copy in copies)
        {
            var (node, name, original) = (copy.Node!, copy.Name, copy.Subject);
            var isOurs = node.MadeVolumes?.Any(made =>
                made.Name == name && made.Labels.ContainsKey(VolumeStandby.Label)
            );
            if (isOurs is not true || !nodeClient.ReadyNodes.Any(ready => ready.Id == node.Id))
                continue;
            if (
                Store.Current.FindVolume(original) is not { } volume
                || !StandbyRules.IsObsolete(Store.Current, volume, node.Id)
            )
                continue;
            try
            {
                var wasKept = await StandbyCalls.KeepOtherDataAsync(
                    nodeClient,
                    (volume.Homes[0].Node, node.Id),
                    [volume],
                    async write => await Store.UpdateAsync(write, ct),
                    Time.GetUtcNow(),
                    ct
                );
                await Store.UpdateAsync(tx => StandbyCalls.Forget(tx, original, node.Id), ct);
                await nodeClient.CallAsync(node.Id, new NodeCommand.RemoveVolume(name, AllowsForeign: false), ct);

                // Its files have gone to a kept copy or to the home, so only an empty volume was removed.
                if (wasKept || volume.FindHome(node.Id) is not null)
                    continue;

                var message =
                    $"Deleted {name} on node {node.Name}, which is no longer the standby copy of volume {original}.";
                var expired = new ClusterEvent(Time.GetUtcNow(), EventType.VolumeCopyExpired, message)
                {
                    Stack = volume.Stack,
                    NodeId = node.Id,
                };
                await Store.UpdateAsync(tx => tx.AddEvent(expired), ct);
            }
            catch (NodeOperationException ex)
            {
                LogNotRemoved(_log, name, ex.Message);
            }
        }

        return null;
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove the standby copy {Volume}: {Reason}")]
    private static partial void LogNotRemoved(ILogger log, string volume, string reason);
}
