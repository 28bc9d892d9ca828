using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.Backups.Drills;

/// <summary>Removes the tasks and volumes of drills, however these have ended.</summary>
internal sealed partial class DrillCleanupLoop(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    ILogger<DrillCleanupLoop> log
) : SnapshotLoop(store, time, log)
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);

    private readonly ILogger _log = log;

    protected override TimeSpan MinInterval => TimeSpan.FromSeconds(2);

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var running = state
            .GetAll<NodeOperation>()
            .FirstOrDefault(operation => operation is { IsActive: true, Type: NodeOperationType.DrillBackup })
            ?.Drill?.Name;
        var services = state
            .Services.Where(s =>
                s.OneOffOf is not null && s.Name.StartsWith(DrillSpecBuilder.Mark, StringComparison.Ordinal)
            )
            .ToList();
        foreach (var service in services.Where(service => !service.IsRemoved && service.Name != running))
            await Store.UpdateAsync(tx => tx.Put((tx.State.Find(service.Id) ?? service) with { IsRemoved = true }), ct);

        var scratch =
            from node in nodeClient.ReadyNodes
            from volume in state.Find(node.Id)?.MadeVolumes ?? []
            where volume.Name.StartsWith($"{volume.Stack}_{DrillSpecBuilder.Mark}", StringComparison.Ordinal)
            where !volume.Name.StartsWith($"{volume.Stack}_{running}.", StringComparison.Ordinal)
            where
                state.FindVolume(volume.Name) is null
                && !services.Exists(service => service.Container.MountsVolume(volume.Name))
            select (node.Id, volume.Name);
        TimeSpan? retry = null;
        foreach (var (node, volume) in scratch)
        {
            try
            {
                await nodeClient.CallAsync(node, new NodeCommand.RemoveVolume(volume, AllowsForeign: false), ct);
            }
            catch (NodeOperationException ex)
            {
                LogNotRemoved(_log, volume, ex.Message);
                retry = RetryDelay;
            }
        }

        return retry;
    }

    [LoggerMessage(LogLevel.Warning, "Could not remove volume {Volume} of a drill, retrying: {Reason}")]
    private static partial void LogNotRemoved(ILogger log, string volume, string reason);
}
