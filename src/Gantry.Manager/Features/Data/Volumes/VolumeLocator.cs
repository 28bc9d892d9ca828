using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Volumes;

/// <summary>
/// Finds the node for an operation on a volume, and the services that the operation would disturb. Pure.
/// </summary>
internal static class VolumeLocator
{
    /// <summary>
    /// Returns the nodes that have a volume of this name, even if no stack declares it, sorted by name.
    /// </summary>
    public static IReadOnlyList<Node> FindHolders(Snapshot state, string volume)
    {
        var known = state.FindVolume(volume)?.Nodes ?? [];
        return
        [
            .. state
                .Nodes.Where(n => known.Contains(n.Id) || n.GetVolumeNames().Contains(volume))
                .OrderBy(n => n.Name, StringComparer.Ordinal),
        ];
    }

    /// <param name="requested">The node that the user gave, if any.</param>
    public static Node ToRead(Snapshot state, string volume, string? requested)
    {
        var holders = FindHolders(state, volume);
        if (holders.Count == 0)
            throw ApiProblemFactory.CreateNotFound(
                $"No node has a volume '{volume}'. List volumes with 'gantry volume ls'."
            );
        if (requested is null)
            return EnsureConnected(GetSingleHolder(state, volume, holders), volume);
        var node = state.ResolveNode(requested);
        return holders.Contains(node)
            ? EnsureConnected(node, volume)
            : throw ApiProblemFactory.CreateNotFound(
                $"Node {node.Name} has no volume '{volume}'. It is on {FormatNames(holders)}."
            );
    }

    /// <inheritdoc cref="ToRead"/>
    /// <remarks>A node that is given need not have the volume yet.</remarks>
    public static Node ToWrite(Snapshot state, string volume, string? requested)
    {
        if (requested is not null)
            return EnsureConnected(state.ResolveNode(requested), volume);
        var holders = FindHolders(state, volume);
        return holders.Count > 0
            ? EnsureConnected(GetSingleHolder(state, volume, holders), volume)
            : throw ApiProblemFactory.CreateNotFound(
                $"No node has a volume '{volume}'. Correct the name, or create it on a node with --node."
            );
    }

    /// <summary>All nodes that have the volume, or the given one. All must be reachable.</summary>
    public static IReadOnlyList<Node> ToRemove(Snapshot state, string volume, string? requested) =>
        requested is not null
            ? [ToRead(state, volume, requested)]
            : [.. FindHolders(state, volume).Select(n => EnsureConnected(n, volume))];

    /// <param name="node">Null for all nodes.</param>
    /// <param name="isForced">The tasks of a local volume may be stopped for the restore.</param>
    /// <returns>
    /// Which services use the data that a restore would replace, and how to stop them; null if none does.
    /// </returns>
    public static string? FindRestoreObstacle(Snapshot state, string volume, Node? node, bool isForced)
    {
        if (state.FindVolume(volume) is { IsRemoved: true } removed)
            return $"Volume {volume} is being removed, which would delete the restored data too. "
                + $"The removal waits for {string.Join(", ", removed.Nodes.Select(id => state.GetNodeName(id)))}: check it with 'gantry node ls'.";
        var isShared = state.FindVolume(volume) is { } existing && !state.IsLocal(existing);
        var services = FindUsers(state, volume, isShared ? null : node);
        if (services.Count == 0 || (isForced && !isShared))
            return null;
        var (noun, pronoun) = services.Count == 1 ? ("service", "it") : ("services", "them");
        var force = isShared ? "" : $", or use --force to stop {pronoun} during the restore";
        return $"Volume {volume} is used by {noun} {string.Join(", ", services.Select(s => s.FullName))}. "
            + $"Stop {pronoun} first with {FormatStopCommands(services)}{force}.";
    }

    /// <summary>Whether a restore or a failover of the volume is under way.</summary>
    public static bool IsRestoring(Snapshot state, string volume) =>
        state
            .GetAll<NodeOperation>()
            .Where(operation => operation.IsActive)
            .SelectMany(operation => operation.Restore?.Volumes ?? operation.Failover?.Volumes ?? [])
            .Contains(volume);

    /// <returns>Why a restore or a failover of the volume must wait; null if it can start.</returns>
    public static string? FindConflict(Snapshot state, string volume) =>
        state.FindVolume(volume)?.Move is { IsActive: true } || IsRestoring(state, volume)
            ? $"Volume {volume} is being moved or restored. Wait until that has ended."
            : null;

    /// <summary>
    /// Returns how a node creates the volume for a restore, and whether the restored copy is the current one.
    /// </summary>
    public static VolumeSpec GetSpecToRestore(Snapshot state, string name, Node node)
    {
        if (state.FindVolume(name) is not { } volume)
            return new VolumeSpec(name);
        var isElsewhere =
            volume.Homes.Count > 0
            && volume.FindHome(node.Id) is null
            && !state.FindUses(name).Exists(use => use.IsPerNode);
        return (isElsewhere ? volume.MarkStale(node.Id) : volume).GetNodeSpec(node.Id);
    }

    /// <param name="node">The node to check, or null for all nodes.</param>
    private static List<Service> FindUsers(Snapshot state, string volume, Node? node) =>
        [
            .. from service in state.Services
            where
                state
                    .GetTasks(service.Id)
                    .Any(task =>
                        (node is null || task.NodeId == node.Id)
                        && task is { HasEnded: false, State: >= Model.Tasks.TaskState.Ready }
                        && service
                            .GetVolumes(service.Spec.Container)
                            .Any(name => VolumeNameTemplate.Expand(name, task.Slot, task.NodeId) == volume)
                    )
            orderby service.FullName
            select service,
        ];

    private static string FormatStopCommands(List<Service> services)
    {
        var scaled = services.Where(s => !s.Spec.Mode.IsGlobal).Select(s => $"{s.FullName}=0").ToList();
        var stacks = services.Where(s => s.Spec.Mode.IsGlobal).Select(s => s.Stack).Distinct().ToList();
        List<string> commands = [];
        if (scaled.Count > 0)
            commands.Add($"'gantry service scale {string.Join(' ', scaled)}'");
        if (stacks.Count > 0)
            commands.Add($"'gantry stack stop {string.Join(' ', stacks)}'");
        return string.Join(" and ", commands);
    }

    private static Node GetSingleHolder(Snapshot state, string volume, IReadOnlyList<Node> holders)
    {
        if (state.Settings.IsRestoring)
            throw ApiProblemFactory.CreateAmbiguous(
                $"The cluster is being restored, so it is not known yet which node has the current data of volume '{volume}'. There are copies on {FormatNames(holders)}. Choose one with --node."
            );

        // A stale copy is only read or written if the user names its node.
        var existing = state.FindVolume(volume);
        var current = holders
            .Where(n =>
                existing is { Homes.Count: > 0 }
                    ? existing.FindHome(n.Id) is not null
                    : n.FindMarker(volume)?.State != VolumeCopyState.Stale
            )
            .ToList();
        return current is [var only] ? only
            : current.Count == 0
                ? throw ApiProblemFactory.CreateAmbiguous(
                    $"No node has the current data of volume '{volume}'; there are stale copies on {FormatNames(holders)}. Choose a node with --node."
                )
            : throw ApiProblemFactory.CreateAmbiguous(
                $"Several nodes have a volume '{volume}', each with its own data: {FormatNames(current)}. Choose one with --node."
            );
    }

    private static Node EnsureConnected(Node node, string volume) =>
        node.State is not (NodeState.Down or NodeState.Unknown)
            ? node
            : throw ApiProblemFactory
                .CreateWorkerUnreachable($"Node {node.Name}, which has volume {volume}, is unreachable.")
                .WithNextStep(DataNextSteps.CheckNode(node.Name));

    private static string FormatNames(IReadOnlyList<Node> nodes) => string.Join(", ", nodes.Select(n => n.Name));
}
