using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Scoring;

namespace Gantry.Orchestration.Schedule;

/// <summary>Places the slots of one request; each slot takes the placement of the previous ones into account.</summary>
internal sealed class PlacementRun
{
    private readonly SchedulingCycle _cycle;
    private readonly PreparedPlacementRequest _query;
    private string? _cursor;
    private ulong _turn;
    private PlacementDecision.Unschedulable? _lastUnplaced;

    public PlacementRun(SchedulingCycle cycle, PreparedPlacementRequest query)
    {
        _cycle = cycle;
        _query = query;
        _cursor = query.Request.RoundRobinCursor;
        _turn = query.Strategy == SchedulingStrategy.RoundRobin ? (ulong)CountNamesUpTo(cycle, _cursor) : 0;
    }

    /// <summary>The ring position from which ties are broken for the first slot placed.</summary>
    public static ulong GetStartPosition(SchedulingCycle cycle, PreparedPlacementRequest query, PendingTask slot) =>
        query.Strategy == SchedulingStrategy.RoundRobin
            ? (ulong)CountNamesUpTo(cycle, query.Request.RoundRobinCursor)
            : TieBreaker.GetStartPosition(query.Service, slot.Slot);

    public PlacementResult Place()
    {
        var slots = _query.Request.Slots;
        var decisions = new PlacementDecision[slots.Count];
        foreach (
            var (index, slot) in slots.Index().OrderBy(entry => !IsFixed(entry.Item)).ThenBy(entry => entry.Item.Slot)
        )
            decisions[index] = Decide(slot);
        return new PlacementResult(decisions, _cursor);
    }

    // Slots that need a certain node go first: no other task may take the resources that their predecessor left.
    private static bool IsFixed(PendingTask slot) => slot.Only is not null || slot.Preferred is not null;

    private PlacementDecision Decide(PendingTask slot)
    {
        var isRoundRobin = _query.Strategy == SchedulingStrategy.RoundRobin;
        var start = isRoundRobin ? _turn : TieBreaker.GetStartPosition(_query.Service, slot.Slot);
        var ranker = new NodeRanker(_cycle, _query, slot, start);
        var node = FindFixed(slot);
        var isSearched = node < 0 && slot.Only is null;
        if (isSearched)
            node = ranker.FindBest();
        else if (slot is { MaySpread: true, Only: null })
            node = Spread(slot, node, ranker);
        if (node < 0)
            return Reject(slot);

        var scores = _query.Request.RunnersUp is { } runnersUp ? ranker.RankWithWinner(node, runnersUp) : [];
        if (isRoundRobin && isSearched)
        {
            _cursor = _cycle.Nodes[node].Node.Name;
            _turn = (ulong)_cycle.GetNameRank(node) + 1;
        }

        _cycle.Assign(_query, slot, node);
        _lastUnplaced = null;
        return new PlacementDecision.Scheduled(slot, _cycle.Nodes[node].Node.Id, scores);
    }

    // Only "none" is a reliable count: during a release, the other slots may have an old and a new task.
    private int Spread(PendingTask slot, int preferred, NodeRanker ranker)
    {
        if (_query.GetCandidate(preferred, slot).ServiceTasks == 0)
            return preferred;
        var best = ranker.FindBest();
        return _query.GetCandidate(best, slot) is { ServiceTasks: 0, Failures: 0 } ? best : preferred;
    }

    private int FindFixed(PendingTask slot)
    {
        if ((slot.Only ?? slot.Preferred) is not { } desired || _cycle.IndexOf(desired) is not (>= 0 and var node))
            return -1;

        var candidate = _query.GetCandidate(node, slot);
        var isAvoided = !slot.HasDataOnPreferred && candidate.Failures >= NodeSortKey.FailureThreshold;
        return _query.Accepts(candidate) && (slot.Only is not null || !isAvoided) ? node : -1;
    }

    private PlacementDecision.Unschedulable Reject(PendingTask slot)
    {
        // If a hundred slots find no node, the reason is the same: it is computed once, unless a slot has different
        // options than the rest.
        var isAsOthers = slot.Only is null && slot.Replaces.Count == 0;
        if (isAsOthers && _lastUnplaced is not null)
            return _lastUnplaced with { Slot = slot };

        var unplaced = new PlacementFailureReport(_cycle, _query, slot).ToDecision();
        if (isAsOthers)
            _lastUnplaced = unplaced;
        return unplaced;
    }

    private static int CountNamesUpTo(SchedulingCycle cycle, string? cursor) =>
        cursor is null
            ? 0
            : cycle.ByName.Count(node => string.CompareOrdinal(cycle.Nodes[node].Node.Name, cursor) <= 0);
}
