using Gantry.Manager.Orchestration.Schedule.Filters;
using Gantry.Manager.Orchestration.Schedule.Scoring;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Picks nodes for one cycle: created from one snapshot, then called for one service after the other. Its placements
/// count at once. Apart from this working set it is pure: equal snapshots and requests in the same order give the same
/// results in every process.
/// </summary>
/// <param name="nodes">All nodes of the cluster, in any order.</param>
internal sealed class TaskPlacer(IReadOnlyList<SchedulerNode> nodes)
{
    private readonly SchedulingCycle _set = new(nodes);

    /// <summary>Starts another cycle on the same nodes with the same volumes, discarding earlier placements.</summary>
    /// <param name="heldOn">Returns the resources held by tasks on a node, and the number of these tasks.</param>
    /// <returns>False when too much state has accumulated: create a new placer instead.</returns>
    public bool TryReset(Func<NodeId, (ResourceAmount Held, int Tasks)> heldOn) => _set.TryReset(heldOn);

    /// <summary>Assigns a node to every slot of <paramref name="request"/>.</summary>
    public PlacementResult Place(PlacementRequest request)
    {
        var query = new PreparedPlacementRequest(_set, request);
        _set.Open(query.Tally);
        var result = new PlacementRun(_set, query).Place();
        _set.Close(query.Tally);
        return result;
    }

    /// <summary>Rates every node for <paramref name="slot"/>. Places nothing.</summary>
    public NodeRanking RankNodes(PlacementRequest request, PendingTask slot)
    {
        var query = new PreparedPlacementRequest(_set, request);
        var report = new PlacementFailureReport(_set, query, slot);
        _set.Open(query.Tally);
        List<NodeScore> scores = [.. new NodeRanker(_set, query, slot, PlacementRun.GetStartPosition(_set, query, slot)).Rank(_ => true, _set.Nodes.Length)];
        List<PlacementRejection> refusals = [.. _set.ByName.SelectMany(report.GetRejections)];
        _set.Close(query.Tally);
        return new NodeRanking(scores, refusals, request.Strategy);
    }

    /// <summary>
    /// Finds the nodes that a global service runs on. A node that already has a task of it is only checked for what
    /// would make that task leave (drain, platform, constraints): paused or unreachable nodes keep their tasks, and the
    /// task's own reservation is ignored.
    /// </summary>
    public EligibleNodes FindEligibleNodes(PlacementRequest request)
    {
        var query = new PreparedPlacementRequest(_set, request);
        var report = new PlacementFailureReport(_set, query, new PendingTask(default, 0));
        var eligible = new List<NodeId>();
        var refusals = new List<PlacementRejection>();
        _set.Open(query.Tally);
        foreach (var index in _set.ByName)
        {
            var candidate = query.GetCandidate(index, null);
            var node = candidate.Load.Node;
            var refusing = query.GetFailedFilters(candidate);
            if (candidate.ServiceTasks > 0)
                refusing &= GetEvictingFilters(node);
            if (refusing == 0)
                eligible.Add(node.Id);
            else
                refusals.AddRange(report.GetRejections(index).Where(refusal => (refusing & (1 << (int)refusal.Filter)) != 0));
        }

        _set.Close(query.Tally);
        return new EligibleNodes(eligible, refusals);
    }

    private static int GetEvictingFilters(Node node)
    {
        var evicting = (1 << (int)NodeFilterKind.Platform) | (1 << (int)NodeFilterKind.Constraint);
        return node.Availability == NodeAvailability.Drain ? evicting | (1 << (int)NodeFilterKind.Availability) : evicting;
    }
}

/// <summary>The nodes that a global service runs on.</summary>
/// <param name="Nodes">Sorted by name.</param>
/// <param name="Refusals">Every filter that rejects one of the other nodes, sorted by name.</param>
internal sealed record EligibleNodes(IReadOnlyList<NodeId> Nodes, IReadOnlyList<PlacementRejection> Refusals);
