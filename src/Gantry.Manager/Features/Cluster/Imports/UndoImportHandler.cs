using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Model.Ids;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.Imports;

/// <summary>Hands a group of stacks back to Swarm or Compose, from any point of its import. It deletes no volume.</summary>
internal sealed class UndoImportHandler(StackDeployer stacks) : INodeOperationHandler
{
    /// <summary>The services may be down until it has run, so it waits long for a node.</summary>
    public static readonly TimeSpan Timeout = TimeSpan.FromHours(24);

    /// <returns>Why the old services would start with outdated data; null if they would not.</returns>
    public static string? FindMovedData(Snapshot state, StackImport import) =>
        import
            .Volumes.Where(volume =>
                state.FindVolume(volume.Name) is { Homes.Count: > 0 } stored
                    ? stored.FindHome(volume.NodeId) is null || stored.Move is { IsActive: true }
                    : state.Find(volume.NodeId)?.FindMarker(volume.Name)?.State == VolumeCopyState.Stale
            )
            .Select(volume =>
                $"The current data of volume {volume.Name} is no longer on node {state.GetNodeName(volume.NodeId)}. Move it back first: gantry volume move {volume.Name} --to {state.GetNodeName(volume.NodeId)}"
            )
            .FirstOrDefault();

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.UndoImport;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        // A rollback must not undo an earlier import of a stack with the same name.
        var operation = attempt.Operation;
        if (
            attempt.State.FindByName<StackImport>(operation.Subject) is not { } import
            || (operation.IsRollback && import.Batch != operation.Batch)
        )
        {
            await attempt.LogAsync("No service was stopped.", ct);
            return;
        }

        if (!import.IsHandedBack)
        {
            if (import is { Source: ImportSource.Swarm, IsMoved: false })
                import = await HandBackReachableAsync(attempt, import, ct);
            await WaitForNodesAsync(attempt, import, ct);
            await CheckAsync(attempt, import, ct);
            await FinishStoppingAsync(attempt, import, ct);
            await RemoveStacksAsync(attempt, import, ct);
            await ReturnUnnamedVolumesAsync(attempt, import, ct);
            await attempt.UpdateAsync(change => change.Tx.Put(import with { IsMoved = true, IsHandedBack = true }), ct);
        }

        var exclusions = FindExclusions(attempt.State, import);
        await ResumeAsync(attempt, Exclude(import, exclusions), waitsUntilReady: exclusions.Count == 0, ct);
        await attempt.UpdateAsync(change => change.Tx.Remove(import), ct);
        if (exclusions.Count > 0)
            throw new NodeOperationException(
                $"The services were handed back, but not on a removed node, where a container of Gantry may still write to their volumes. Stop such containers and check the volumes there, then run: {string.Join("; ", exclusions.Select(e => $"docker service update --constraint-rm '{e.Constraint}' {e.Service}"))}"
            );
    }

    // A node that was removed from Gantry may return to its Swarm, and its worker does not stop its containers.
    private static List<(string Service, string Constraint)> FindExclusions(Snapshot state, StackImport import) =>
        [
            .. (
                from service in import.Services
                from container in service.DataContainers
                where state.Find(container.NodeId) is null
                select (service.Name, $"node.id!={container.SwarmNodeId}")
            ).Distinct(),
        ];

    private static StackImport Exclude(StackImport import, List<(string Service, string Constraint)> exclusions) =>
        import with
        {
            Services =
            [
                .. import.Services.Select(service =>
                    service with
                    {
                        Constraints =
                        [
                            .. service.Constraints,
                            .. exclusions.Where(e => e.Service == service.Name).Select(e => e.Constraint),
                        ],
                    }
                ),
            ],
        };

    private static async Task ResumeAsync(
        NodeOperationAttempt attempt,
        StackImport import,
        bool waitsUntilReady,
        CancellationToken ct
    )
    {
        if (import.Services.Count == 0)
            return;

        await attempt.LogAsync(
            $"Starting {string.Join(", ", import.Services.Select(service => service.Name))} in {import.Source}.",
            ct
        );
        await attempt.SendAsync(new NodeCommand.ResumeServices(import.Source, import.Services, waitsUntilReady), ct);
        await attempt.ReleaseUnnamedVolumesAsync(import, ct);
    }

    /// <summary>Before Gantry has started a container, only a service with data on an unreachable node must wait for it.</summary>
    /// <returns>The part of the import that is still to be handed back.</returns>
    private static async Task<StackImport> HandBackReachableAsync(
        NodeOperationAttempt attempt,
        StackImport import,
        CancellationToken ct
    )
    {
        var unreachable = FindUnreachable(attempt.State, import);
        if (unreachable.Count == 0)
            return import;

        var waits = import.Services.ToLookup(service =>
            service.DataContainers.Any(container =>
                attempt.State.Find(container.NodeId) is null || unreachable.Contains(container.NodeId)
            )
        );
        var reachable = import.RestrictTo([.. waits[false]]) with { Nodes = [.. import.Nodes.Except(unreachable)] };
        await FinishStoppingAsync(attempt, reachable, ct);
        await attempt.MoveUnnamedVolumesAsync(reachable, ct);

        // They may need a service that waits, so they need not become ready.
        await ResumeAsync(attempt, reachable, waitsUntilReady: false, ct);
        var rest = import.RestrictTo([.. waits[true]]);
        rest = rest with
        {
            Nodes = [.. rest.Services.SelectMany(s => s.DataContainers).Select(c => c.NodeId).Distinct()],
        };
        await attempt.UpdateAsync(change => change.Tx.Put(rest), ct);
        return rest;
    }

    private static List<NodeId> FindUnreachable(Snapshot state, StackImport import) =>
        [.. import.Nodes.Where(id => state.Find(id) is { State: not NodeState.Ready })];

    // A container may still write to a volume on a node that does not answer.
    private static async Task WaitForNodesAsync(NodeOperationAttempt attempt, StackImport import, CancellationToken ct)
    {
        foreach (var id in FindUnreachable(attempt.State, import))
        {
            await attempt.LogAsync(
                $"Waiting for node {attempt.State.GetNodeName(id)}. If it is lost for good, remove it with 'gantry node rm'.",
                ct
            );
            await attempt.WaitUntilAsync(state => state.Find(id) is null or { State: NodeState.Ready }, ct);
        }
    }

    private static async Task CheckAsync(NodeOperationAttempt attempt, StackImport import, CancellationToken ct)
    {
        if (import.IsMoved && !attempt.Operation.IsRollback && FindMovedData(attempt.State, import) is { } problem)
            throw new NodeOperationException(problem);

        await attempt.SendAsync(new NodeCommand.CheckServices(import.Source, import.Services), ct);
        if (!import.IsMoved)
            return;

        // The engine would create a deleted volume again, and a database would start empty.
        await attempt.SendToNodesAsync(
            import.Volumes,
            volume => volume.NodeId,
            volumes => new NodeCommand.CheckVolumes([.. volumes.Select(volume => volume.Name)]),
            ct
        );
        if (import.Source == ImportSource.Compose)
            await attempt.SendForUnnamedVolumesAsync(
                import,
                volumes => new NodeCommand.MoveVolumeFiles(volumes, IsReverse: true, IsDryRun: true),
                ct
            );
    }

    // Containers may still be stopping. Swarm would start new ones beside them, and Compose's would end after their start.
    private static async Task FinishStoppingAsync(
        NodeOperationAttempt attempt,
        StackImport import,
        CancellationToken ct
    )
    {
        foreach (var stage in import.IsMoved ? [] : import.GetStopOrder())
            await attempt.SuspendAsync(import, stage, ct);
    }

    private static async Task ReturnUnnamedVolumesAsync(
        NodeOperationAttempt attempt,
        StackImport import,
        CancellationToken ct
    )
    {
        if (import.Source == ImportSource.Compose)
        {
            await attempt.SendForUnnamedVolumesAsync(
                import,
                volumes => new NodeCommand.MoveVolumeFiles(volumes, IsReverse: true, IsDryRun: false),
                ct
            );
        }
        else if (!import.IsMoved)
        {
            // Swarm never mounts an unnamed volume again. Its services get Gantry's volumes by name, so the move is completed.
            await attempt.MoveUnnamedVolumesAsync(import, ct);
        }
    }

    private async Task RemoveStacksAsync(NodeOperationAttempt attempt, StackImport import, CancellationToken ct)
    {
        if (!import.IsMoved)
            return;

        await attempt.LogAsync($"Removing {string.Join(", ", import.Stacks)} from Gantry. The volumes are kept.", ct);
        await Task.WhenAll(
            import.Stacks.Select(stack => stacks.RemoveAsync(stack, deletesVolumes: false, attempt.Caller, ct))
        );
        await attempt.WaitForStopAsync(import, [.. import.Stacks.Select(stack => $"{Stack.EngineLabel}={stack}")], ct);
    }
}
