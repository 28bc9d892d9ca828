using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Why tasks must wait for a volume. Pure.</summary>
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
    public static VolumeProblem? Find(Snapshot state, Volume volume) =>
        !state.IsLocal(volume) || volume.IsRemoved
            ? null
            : FindDoubt(state, volume)
                ?? volume
                    .Homes.Select(home => FindLoss(state, volume, home))
                    .FirstOrDefault(problem => problem is not null)
                ?? (
                    volume.Homes.Count > 1
                        ? state
                            .FindUses(volume.Name)
                            .Select(use => FindChoice(state, use))
                            .FirstOrDefault(problem => problem is not null)
                        : null
                );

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
        var (volume, home) = (use.Volume, use.FindHome(node));
        if (volume.Move is { StopsTasks: true } move && move.From == home?.Node)
            return new VolumeProblem(
                $"Volume {volume.Name} is moving from {state.GetNodeName(move.From)} to {state.GetNodeName(move.To)}.",
                null
            );
        if (node is { } id && volume.StaleNodes.Contains(id) && state.GetNodeName(id) is var name)
        {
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
    private static VolumeProblem? FindChoice(Snapshot state, VolumeUse use) =>
        use
            is {
                IsPerNode: false,
                BoundHome: null,
                Volume.Homes.Count: > 1,
                Service.FileSpec.Mode.IsJob: false,
                Service.FileSpec.Container.SidecarOf: null
            }
            ? CreateChoice(use.Volume.Name, state.FindCopies(use.Volume.Name))
            : null;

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

    private static string? DescribeLoss(VolumeCopy marker, string node) =>
        marker.State == VolumeCopyState.Missing ? $"Volume {marker.Name} is missing on node {node}, where its data was."
        : marker.State == VolumeCopyState.Replaced
            ? $"Volume {marker.Name} on node {node} is not the copy that had the data: it was created again, or is from another time."
        : marker.State == VolumeCopyState.Incomplete
            ? $"A restore of volume {marker.Name} on node {node} has not finished."
        : null;

    private static string FormatRecovery(Snapshot state, Volume volume, string restoreOn)
    {
        var copies = state
            .FindCopies(volume.Name)
            .Where(c =>
                c.Marker?.State != VolumeCopyState.Incomplete && (volume.FindHome(c.Node.Id) is null || !c.IsUsable)
            )
            .Select(c => c.Node.Name)
            .ToList();
        var use =
            copies.Count == 0
                ? ""
                : $" Or use the copy on {string.Join(" or ", copies)}: gantry volume use {volume.Name} --node {copies[0]}.";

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
