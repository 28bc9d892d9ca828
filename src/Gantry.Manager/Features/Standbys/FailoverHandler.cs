using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Backups.Restores;
using Gantry.Manager.Features.NodeOperations;
using Gantry.Manager.Features.VolumeMoves;
using Gantry.Manager.Features.Volumes;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Standbys;

/// <summary>The operation that makes the standby copies of a task's volumes their current data.</summary>
internal sealed class FailoverHandler(VolumeCopyInspector volumeCopies) : INodeOperationHandler
{
    private const string SyncKey = "sync";

    /// <summary>It must not happen long after the user has agreed to it.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    public static NodeOperation Enqueue(
        ChangeContext change,
        List<Volume> volumes,
        NodeId node,
        DateTimeOffset syncedAt
    )
    {
        var values = new Dictionary<string, string>
        {
            [RestoreHandler.VolumesKey] = string.Join(' ', volumes.Select(volume => volume.Name)),
            [SyncKey] = $"{syncedAt:O}",
        };
        return new NodeOperationBatch(change).Add(
            NodeOperationType.FailOverVolume,
            $"failover/{volumes[0].Name}",
            node,
            Timeout,
            o => o with { Values = values }
        );
    }

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.FailOverVolume;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        var (values, node) = (attempt.Operation.Values, attempt.NodeId);
        var volumes = values[RestoreHandler.VolumesKey]
            .Split(' ')
            .Select(attempt.State.FindVolume)
            .OfType<Volume>()
            .ToList();
        if (volumes.TrueForAll(volume => volume.FindHome(node) is not null))
            return;
        var syncedAt = DateTimeOffset.Parse(values[SyncKey], CultureInfo.InvariantCulture);
        foreach (
            var note in await attempt.SendAsync(
                new NodeCommand.InstallStandby(StandbyCalls.GetSpecs(volumes), syncedAt),
                ct
            )
        )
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
