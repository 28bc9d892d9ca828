using Gantry.Manager.Features.Backups.Restores;
using Gantry.Manager.Features.VolumeMoves;
using Gantry.Manager.Features.Volumes;
using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Standbys;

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
        var copies =
            from node in nodeClient.ReadyNodes
            from copy in node.MadeVolumes ?? []
            where copy.Labels.ContainsKey(VolumeStandby.Label)
            select (node, copy.Name, Original: copy.Labels[VolumeStandby.Label]);
        foreach (var (node, name, original) in copies.ToList())
        {
            if (
                Store.Current.FindVolume(original) is not { } volume
                || name != VolumeStandby.GetName(original)
                || !IsObsolete(Store.Current, volume, node)
            )
                continue;
            try
            {
                await StandbyCalls.KeepOtherDataAsync(
                    nodeClient,
                    (volume.Homes[0].Node, node.Id),
                    [volume],
                    async write => await Store.UpdateAsync(write, ct),
                    Time.GetUtcNow(),
                    ct
                );
                await Store.UpdateAsync(tx => StandbyCalls.Forget(tx, original, node.Id), ct);
                await nodeClient.CallAsync(node.Id, new NodeCommand.RemoveVolume(name, AllowsForeign: false), ct);
            }
            catch (NodeOperationException ex)
            {
                LogNotRemoved(_log, name, ex.Message);
            }
        }

        return null;
    }

    private static bool IsObsolete(Snapshot state, Volume volume, Node node)
    {
        var isSafe =
            volume is { Homes: [{ State: not VolumeHomeState.New } home], Move: not { IsActive: true } }
            && state.Find(home.Node)?.State == NodeState.Ready
            && !VolumeHomeOperations.IsLost(state, volume, home)
            && !RestoreHandler.IsRestoring(state, volume.Name);
        if (!isSafe || volume.FindHome(node.Id) is not null)
            return isSafe;

        // The volumes of a task are synced together, whichever of its services asks for it.
        var services = new VolumeMovePlan(state, volume, volume.Homes[0].Node, now: default)
            .Uses.Select(use => use.Service)
            .ToList();
        var syncs = services
            .Where(s => s.FileSpec.Standby is not null)
            .Select(s => state.FindByName<BackupStatus>(BackupStatus.StandbyPrefix + s.FullName))
            .ToList();
        return syncs is []
            ? services.Count > 0
            : volume.Standby is { } standby
                && standby.Node != node.Id
                && syncs.TrueForAll(sync => sync is { IsRunning: false, Problem: null });
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove the standby copy {Volume}: {Reason}")]
    private static partial void LogNotRemoved(ILogger log, string volume, string reason);
}
