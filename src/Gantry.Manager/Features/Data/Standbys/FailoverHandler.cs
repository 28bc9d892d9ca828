using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Features.Data.VolumeMoves;
using Gantry.Manager.Features.Data.Volumes;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.Standbys;

/// <summary>The operation that makes the standby copies of a task's volumes their current data.</summary>
internal sealed class FailoverHandler(VolumeCopyInspector volumeCopies) : INodeOperationHandler
{
    /// <summary>It must not happen long after the user has agreed to it.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static NodeOperation Enqueue(
        ChangeContext change,
        List<Volume> volumes,
        NodeId node,
        DateTimeOffset syncedAt
    )
    {
        var input = new FailoverInput(volumes.ConvertAll(volume => volume.Name), syncedAt);
        return new NodeOperationBatch(change).Add(
            NodeOperationType.FailOverVolume,
            $"failover/{volumes[0].Name}",
            node,
            Timeout,
            o => o with { Failover = input }
        );
    }

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.FailOverVolume;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var input = attempt.Operation.Failover!;
        var node = attempt.NodeId;
        var volumes = input.Volumes.Select(attempt.State.FindVolume).OfType<Volume>().ToList();
        if (volumes.TrueForAll(volume => volume.FindHome(node) is not null))
            return;
        var install = new NodeCommand.InstallStandby(StandbyCalls.GetSpecs(volumes), input.SyncedAt);
        foreach (var note in await attempt.SendAsync(install, ct))
            await attempt.LogAsync(note, ct);
        foreach (var volume in volumes)
            await volumeCopies.WaitForRestoreAsync(volume.Name, node, ct);
        await attempt.UpdateAsync(
            change =>
            {
                foreach (var volume in volumes)
                {
                    if (
                        VolumeHomeOperations.Use(change, volume.Name, change.Tx.State.Find(node)!, from: null) is
                        { } problem
                    )
                        throw new NodeOperationException(problem) { IsTransient = true };
                }
            },
            ct
        );
    }
}
