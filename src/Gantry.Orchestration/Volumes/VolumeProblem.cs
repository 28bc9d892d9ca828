using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Why tasks must wait for a volume. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>Data is lost only if its node was removed, or has reported the loss for the current generation.</item>
/// <item>Data is in doubt if no copy is known to be the current one, or a copy is newer than the store knows.</item>
/// </list>
/// </remarks>
/// <param name="Reason">The problem, in one sentence.</param>
/// <param name="Fix">The action that fixes the problem; null if it resolves itself.</param>
internal sealed record VolumeProblem(string Reason, string? Fix)
{
    /// <summary>Names of the nodes between whose copies a user must choose; empty for other problems.</summary>
    public IReadOnlyList<string> Candidates { get; init; } = [];

    /// <returns>Null if all volumes of the task are usable.</returns>
    public static VolumeProblem? Find(Snapshot state, ServiceTask task) =>
        state.GetUses(task).Select(use => Find(state, use, task.NodeId)).FirstOrDefault(problem => problem is not null);

    /// <returns>The first problem that needs a user; null if there is none.</returns>
    public static VolumeProblem? Find(Snapshot state, Volume volume)
    {
        if (!state.IsLocal(volume) || volume.IsRemoved)
            return null;
        if (FindDoubt(state, volume) is { } doubt)
            return doubt;
        foreach (var home in volume.Homes)
        {
            if (FindLoss(state, volume, home) is { } loss)
                return loss;
        }

        // Finding the uses reads all services.
        if (volume.Homes.Count <= 1)
            return null;
        return state
            .FindUses(volume.Name)
            .Select(use => FindChoice(state, use))
            .FirstOrDefault(choice => choice is not null);
    }

    /// <returns>Null unless the data of this home is known to be gone.</returns>
    public static VolumeProblem? FindLoss(Snapshot state, Volume volume, VolumeHome home)
    {
        if (state.Find(home.Node) is not { } node)
            return new VolumeProblem(
                $"The data of volume {volume.Name} was on a node that has been removed from the cluster.",
                state.FindCopies(volume.Name).Find(copy => copy.Matches(home)) is { Node.Name: var name }
                    ? $"That copy is now on node {name}. To use it: gantry volume use {volume.Name} --node {name}"
                    : $"If that machine still exists, join it again. {FormatRecovery(state, volume, "NODE --use")}"
            );
        var marker = node.FindMarker(volume.Name);
        var reason = marker?.Generation >= home.Generation ? DescribeLoss(marker, node.Name) : null;
        return reason is null ? null : new VolumeProblem(reason, FormatRecovery(state, volume, node.Name));
    }

    private static VolumeProblem? Find(Snapshot state, VolumeUse use, NodeId? node)
    {
        var volume = use.Volume;
        var home = use.FindHome(node);
        if (volume.Move is { StopsTasks: true } move && move.From == home?.Node)
            return new VolumeProblem(
                $"Volume {volume.Name} is moving from {state.GetNodeName(move.From)} to {state.GetNodeName(move.To)}.",
                null
            );
        if (node is { } id && volume.StaleNodes.Contains(id))
        {
            var name = state.GetNodeName(id);
            return new VolumeProblem(
                $"The copy of volume {volume.Name} on {name} is stale.",
                $"Use its data: gantry volume use {volume.Name} --node {name}. Or remove it: gantry volume rm {volume.Name} --node {name}"
            );
        }

        return FindDoubt(state, volume) ?? (home is null ? FindChoice(state, use) : FindLoss(state, volume, home));
    }

    private static VolumeProblem? FindDoubt(Snapshot state, Volume volume)
    {
        var others = state.FindCopies(volume.Name).FindAll(copy => volume.FindHome(copy.Node.Id) is null);
        if (volume.Homes.Count == 0)
            return VolumeHomeDecision.FindUndecided(volume, others, isPerNode: false) is { Count: > 0 } copies
                ? CreateChoice(volume.Name, copies)
                : null;
        return others.Find(copy => copy.IsNewerThan(volume)) is not { Node.Name: var newer }
            ? null
            : new VolumeProblem(
                $"Node {newer} has a newer copy of volume {volume.Name} than the manager knows of. The manager's data may have been restored from a backup.",
                state.Settings is { IsRestoring: true, Restore.ConfirmedAt: null }
                    ? "The newest copy is used once you confirm the restore. See: gantry cluster status"
                    : $"Choose the copy to use, for example: gantry volume use {volume.Name} --node {newer}"
            );
    }

    // Another service has made it a volume for each node, and this one needs a single copy. A job takes any.
    private static VolumeProblem? FindChoice(Snapshot state, VolumeUse use)
    {
        var spec = use.Service.FileSpec;
        var takesAnyCopy = use.IsPerNode || spec.Mode.IsJob || spec.Container.SidecarOf is not null;
        if (takesAnyCopy || use.BoundHome is not null || use.Volume.Homes.Count <= 1)
            return null;
        return CreateChoice(use.Volume.Name, state.FindCopies(use.Volume.Name));
    }

    private static VolumeProblem CreateChoice(string volume, List<NodeVolumeCopy> copies)
    {
        List<string> nodes = [.. copies.Select(copy => copy.Node.Name)];
        var reason = copies.Exists(copy => copy.IsUsable)
            ? $"Volume {volume} exists on {string.Join(", ", nodes)}, and it is unknown which copy has the current data."
            : $"Volume {volume} has only stale or incomplete copies, on {string.Join(", ", nodes)}.";
        return new VolumeProblem(
            reason,
            $"Choose one: gantry volume use {volume} --node NODE. Or start with an empty volume: gantry volume reset {volume}"
        )
        {
            Candidates = nodes,
        };
    }

    private static string? DescribeLoss(VolumeCopy marker, string node)
    {
        if (marker.State == VolumeCopyState.Missing)
            return $"Volume {marker.Name} is missing on node {node}, where its data was.";
        if (marker.State == VolumeCopyState.Replaced)
            return $"Volume {marker.Name} on node {node} is not the copy that had the data: it was created again, or is from another time.";
        if (marker.State == VolumeCopyState.Incomplete)
            return $"A restore of volume {marker.Name} on node {node} has not finished.";
        return null;
    }

    private static string DescribeOtherCopies(Snapshot state, Volume volume)
    {
        var copies = state
            .FindCopies(volume.Name)
            .FindAll(c =>
                c.Marker?.State != VolumeCopyState.Incomplete && (volume.FindHome(c.Node.Id) is null || !c.IsUsable)
            );
        if (copies.Count > 0)
            return $" Or use the copy on {string.Join(" or ", copies.Select(copy => copy.Describe(volume)))}: gantry volume use {volume.Name} --node {copies[0].Node.Name}.";

        var kept = DataInventory
            .Read(state)
            .ListOnNodes(volume.Name)
            .Where(copy => copy is { Kind: DataCopyKind.Kept, IsUsable: true })
            .MaxBy(copy => copy.At);
        return kept is null
            ? ""
            : $" Or use the copy that was kept at {kept.At:u}: gantry volume use {volume.Name} --copy {kept.Name} --node {kept.Node!.Name}.";
    }

    private static string FormatRecovery(Snapshot state, Volume volume, string restoreOn)
    {
        var use = DescribeOtherCopies(state, volume);

        // The store does not know of a move that happened after its backup.
        var absent = state.Settings.Restore is null
            ? []
            : state
                .Nodes.Where(n => n is { HasNoWorker: false, State: not NodeState.Ready })
                .Select(n => n.Name)
                .ToList();
        var first =
            absent.Count == 0
                ? ""
                : $"The cluster was restored, so the newest data may be on {string.Join(" or ", absent)}: if you can, start that node first. ";
        var restore = state.FindFailoverCommand(volume) is { } failover
            ? $"Use its standby copy or its newest backup: {failover}"
            : state.FormatOtherRecovery(volume.Name, restoreOn);
        return $"{first}{restore}.{use} Or start with an empty volume: gantry volume reset {volume.Name}";
    }
}
