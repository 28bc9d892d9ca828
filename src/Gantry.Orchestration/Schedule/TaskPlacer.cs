using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Schedule.Filters;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Picks nodes for one cycle: created from one snapshot, then called for one service after the other. Its placements
/// count at once. Apart from this working set it is pure: equal snapshots and requests in the same order give the same
/// results in every process.
/// </summary>
/// <param name="nodes">All nodes of the cluster, in any order.</param>
internal sealed class TaskPlacer(IReadOnlyList<SchedulerNode> nodes)
{
    private readonly SchedulingCycle _cycle = new(nodes);

    /// <summary>Assigns a node to every slot of <paramref name="request"/>.</summary>
    public PlacementResult Place(PlacementRequest request) =>
        new PlacementRun(_cycle, new PreparedPlacementRequest(_cycle, request)).Place();

    /// <summary>Rates every node for <paramref name="slot"/>. Places nothing.</summary>
    public NodeRanking RankNodes(PlacementRequest request, PendingTask slot)
    {
        var query = new PreparedPlacementRequest(_cycle, request);
        var report = new PlacementFailureReport(_cycle, query, slot);
        List<NodeScore> scores =
        [
            .. new NodeRanker(_cycle, query, slot, PlacementRun.GetStartPosition(_cycle, query, slot)).Rank(
                _ => true,
                _cycle.Nodes.Length
            ),
        ];
        List<PlacementRejection> rejections = [.. _cycle.ByName.SelectMany(report.GetRejections)];
        return new NodeRanking(scores, rejections, request.Strategy);
    }

    /// <summary>
    /// Finds the nodes that a global service runs on. A node that already has a task of it is only checked for what
    /// would make that task leave (drain, platform, constraints): paused or unreachable nodes keep their tasks, and the
    /// task's own reservation is ignored.
    /// </summary>
    public EligibleNodes FindEligibleNodes(PlacementRequest request)
    {
        var query = new PreparedPlacementRequest(_cycle, request);
        var report = new PlacementFailureReport(_cycle, query, new PendingTask(default, 0));
        var eligible = new List<NodeId>();
        var rejections = new List<PlacementRejection>();
        foreach (var index in _cycle.ByName)
        {
            var candidate = query.GetCandidate(index, null);
            var node = candidate.Load.Node;
            var failedFilters = query.GetFailedFilters(candidate);
            if (candidate.ServiceTasks > 0)
                failedFilters &= GetEvictingFilters(node);
            if (failedFilters == 0)
                eligible.Add(node.Id);
            else
                rejections.AddRange(
                    report.GetRejections(index).Where(rejection => (failedFilters & (1 << (int)rejection.Filter)) != 0)
                );
        }

        return new EligibleNodes(eligible, rejections);
    }

    private static int GetEvictingFilters(Node node)
    {
        var evicting = (1 << (int)NodeFilterKind.Platform) | (1 << (int)NodeFilterKind.Constraint);
        return node.Availability == NodeAvailability.Drain
            ? evicting | (1 << (int)NodeFilterKind.Availability)
            : evicting;
    }
}

/// <summary>The nodes that a global service runs on.</summary>
/// <param name="Nodes">The eligible nodes, sorted by name.</param>
/// <param name="Refusals">Every filter that rejects one of the other nodes, sorted by name.</param>
internal sealed record EligibleNodes(IReadOnlyList<NodeId> Nodes, IReadOnlyList<PlacementRejection> Refusals);
