using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Store;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Finds running tasks that the placement rules of their service no longer allow on their node: the file was changed,
/// or a label of the node, or its <see cref="PlacementGroup"/> has moved. Pure.
/// </summary>
internal static class MisplacedTaskFinder
{
    private const int EvictingFilters = (1 << (int)NodeFilterKind.Platform) | (1 << (int)NodeFilterKind.Constraint);

    public static IReadOnlySet<TaskId> Find(Snapshot state, Service service, DateTimeOffset now)
    {
        if (service.Spec.Mode != ServiceMode.Replicated)
            return ReadOnlySet<TaskId>.Empty;
        var placement = service.Spec.Placement;
        var group = PlacementGroup.Find(state, service);
        if (group is null && !HasRules(placement))
            return ReadOnlySet<TaskId>.Empty;

        var requirements = new LoadIndependentNodeRequirements(placement);
        var placed = state
            .GetTasks(service.Id)
            .Where(t => t is { IsLive: true, NodeId: not null } && t.Revision == service.Revision)
            .ToList();
        var misplaced = new HashSet<TaskId>();
        foreach (var onNode in placed.GroupBy(t => t.NodeId!.Value))
        {
            if (state.Find(onNode.Key) is not { State: NodeState.Ready } node)
                continue;
            if ((requirements.GetFailedFilters(node) & EvictingFilters) != 0)
                misplaced.UnionWith(onNode.Select(t => t.Id));
            else if (placement.MaxReplicasPerNode > 0)
                misplaced.UnionWith(onNode.OrderBy(t => t.Slot).Skip(placement.MaxReplicasPerNode).Select(t => t.Id));
        }

        if (group is not null)
            misplaced.UnionWith(
                placed.Where(t => GroupPlacementRules.CanRejoin(state, group, service, t, now)).Select(t => t.Id)
            );

        // Affinities hold when a task is placed: it does not follow a neighbour that moves later, only a changed file.
        if (service.AffinityChangedAt is { } changed)
            misplaced.UnionWith(
                placed.Where(t => t.CreatedAt < changed && ViolatesAffinity(state, t, now)).Select(t => t.Id)
            );
        return misplaced;
    }

    private static bool HasRules(Placement placement) =>
        placement
            is not {
                Constraints.Count: 0,
                Platform: null,
                MaxReplicasPerNode: 0,
                Affinities.Count: 0,
                AntiAffinities.Count: 0
            };

    private static bool ViolatesAffinity(Snapshot state, ServiceTask task, DateTimeOffset now) =>
        PendingTaskScheduler
            .RankNodes(state, task, now)
            ?.Refusals.Any(r =>
                r.NodeId == task.NodeId && r.Filter is NodeFilterKind.Affinity or NodeFilterKind.AntiAffinity
            ) == true;
}
