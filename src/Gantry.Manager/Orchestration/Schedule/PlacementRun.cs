using Gantry.Manager.Orchestration.Schedule.Scoring;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Places the slots of one request; each slot takes the placement of the previous ones into account.</summary>
internal sealed class PlacementRun
{
    private readonly SchedulingCycle _cycle;
    private readonly PreparedPlacementRequest _query;
    private LeastLoadedNodeSearch? _byLoad;
    private BestNodeSearch? _group;
    private string? _cursor;
    private ulong _turn;
    private PlacementDecision.Unschedulable? _lastUnplaced;
    private int _unplacedAt = -1;

    public PlacementRun(SchedulingCycle cycle, PreparedPlacementRequest query)
    {
        _cycle = cycle;
        _query = query;
        _byLoad = LeastLoadedNodeSearch.CanHandle(query) ? new LeastLoadedNodeSearch(cycle, query) : null;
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
        if (CanPlaceInOrder(slots))
        {
            for (var i = 0; i < decisions.Length; i++)
                decisions[i] = Decide(slots[i]);
        }
        else
        {
            foreach (
                var i in Enumerable
                    .Range(0, decisions.Length)
                    .OrderBy(i => IsFixed(slots[i]) ? 0 : 1)
                    .ThenBy(i => slots[i].Slot)
            )
                decisions[i] = Decide(slots[i]);
        }

        _byLoad?.Restore();
        return new PlacementResult(decisions, _cursor);
    }

    // Slots that need a certain node go first: no other task may take the resources that their predecessor left.
    private static bool IsFixed(PendingTask slot) => slot.Only is not null || slot.Preferred is not null;

    private static bool CanPlaceInOrder(IReadOnlyList<PendingTask> slots)
    {
        for (var i = 0; i < slots.Count; i++)
        {
            if (IsFixed(slots[i]) || (i > 0 && slots[i].Slot < slots[i - 1].Slot))
                return false;
        }

        return true;
    }

    private PlacementDecision Decide(PendingTask slot)
    {
        var isRoundRobin = _query.Strategy == SchedulingStrategy.RoundRobin;
        var start = isRoundRobin ? _turn : TieBreaker.GetStartPosition(_query.Service, slot.Slot);
        var node = FindFixed(slot);
        var isSearched = node < 0 && slot.Only is null;
        if (isSearched)
            node = Search(slot, start);
        if (node < 0)
            return Reject(slot);

        var scores = _query.Request.RunnersUp is { } runnersUp
            ? new NodeRanker(_cycle, _query, slot, start).RankWithWinner(node, runnersUp)
            : [];
        if (isRoundRobin && isSearched)
        {
            _cursor = _cycle.Nodes[node].Node.Name;
            _turn = (ulong)_cycle.GetNameRank(node) + 1;
        }

        Assign(slot, node);
        return new PlacementDecision.Scheduled(slot, _cycle.Nodes[node].Node.Id, scores);
    }

    private int FindFixed(PendingTask slot)
    {
        if ((slot.Only ?? slot.Preferred) is not { } desired || _cycle.IndexOf(desired) is not (>= 0 and var node))
            return -1;

        var candidate = _query.GetCandidate(node, slot);
        var isAvoided = candidate.Failures >= NodeSortKey.FailureThreshold;
        return _query.Class.Has(node) && _query.Accepts(candidate) && (slot.Only is not null || !isAvoided) ? node : -1;
    }

    private int Search(PendingTask slot, ulong start)
    {
        if (_byLoad is not null)
        {
            var node = _byLoad.Find(slot, start);
            if (node >= 0)
                return node;
            _byLoad.Restore();
            _byLoad = null;
        }

        _group ??= new BestNodeSearch(_cycle, _query);
        return _group.Find(slot, start);
    }

    private void Assign(PendingTask slot, int node)
    {
        var settlesVolume = false;
        for (var i = 0; i < _query.Volumes.Count; i++)
            settlesVolume |= _cycle.Volumes.GetNodes(_query.Volumes[i]).Count == 0;
        _cycle.Assign(_query, slot, node);
        _group?.RecordPlacement(node, settlesVolume);
    }

    private PlacementDecision.Unschedulable Reject(PendingTask slot)
    {
        // If a hundred slots find no node, the reason is the same: it is computed once, unless a slot has different
        // options than the rest.
        var isAsOthers = slot.Only is null && slot.Replaces.Count == 0;
        if (isAsOthers && _lastUnplaced is not null && _unplacedAt == _cycle.Changes.Count)
            return _lastUnplaced with { Slot = slot };

        var unplaced = new PlacementFailureReport(_cycle, _query, slot).ToDecision();
        if (isAsOthers)
            (_lastUnplaced, _unplacedAt) = (unplaced, _cycle.Changes.Count);
        return unplaced;
    }

    private static int CountNamesUpTo(SchedulingCycle cycle, string? cursor) =>
        cursor is null
            ? 0
            : cycle.ByName.Count(node => string.CompareOrdinal(cycle.Nodes[node].Node.Name, cursor) <= 0);
}
