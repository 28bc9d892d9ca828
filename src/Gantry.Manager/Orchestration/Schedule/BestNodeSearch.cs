using Gantry.Manager.Orchestration.Schedule.Scoring;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Finds the best node for one slot after the other, for any strategy. Evaluates every node of the request's class
/// once, then takes log n steps per slot. All searches share one set of buffers, so only one may be in use at a time.
/// </summary>
internal sealed class BestNodeSearch
{
    private readonly SchedulingCycle _cycle;
    private readonly PreparedPlacementRequest _query;
    private readonly EquivalentNodeGroups _groups;
    private readonly TieBreakOrder[] _leaves;
    private readonly int[] _branchTasks;

    public BestNodeSearch(SchedulingCycle cycle, PreparedPlacementRequest query)
    {
        _cycle = cycle;
        _query = query;
        _groups = new EquivalentNodeGroups(cycle, query.SpreadMap, query.Preferences);
        _leaves = BuildLeaves(
            query.Strategy == SchedulingStrategy.RoundRobin ? query.Class.ByName : query.Class.ByRing
        );
        _branchTasks = new int[query.SpreadMap.BranchCount];
        for (var i = 0; i < query.Tally.Count; i++)
            CountBranches(query.Tally[i].Node, query.Tally[i].Tasks);
        EvaluateAll();
    }

    /// <param name="start">The ring position from which ties are broken.</param>
    /// <returns>-1 when no node fits.</returns>
    public int Find(PendingTask slot, ulong start)
    {
        if (slot.Replaces.Count == 0)
            return FindBest(start);

        AdjustForReplacedTasks(slot, slot, -1);
        var best = FindBest(start);
        AdjustForReplacedTasks(slot, null, 1);
        return best;
    }

    /// <param name="movesOthers">The placement also affects which tasks other nodes can take.</param>
    public void RecordPlacement(int node, bool movesOthers)
    {
        CountBranches(node, 1);
        if (movesOthers)
            EvaluateAll();
        else
            Evaluate(node, null);
    }

    private TieBreakOrder[] BuildLeaves(TieBreakOrder members)
    {
        if (_groups.Count == 1)
        {
            for (var position = 0; position < members.Nodes.Length; position++)
                _cycle.Scratch.PlaceOf[members.Nodes[position]] = position;
            return [members];
        }

        var nodes = new List<int>[_groups.Count];
        var places = new List<ulong>[_groups.Count];
        for (var leaf = 0; leaf < nodes.Length; leaf++)
            (nodes[leaf], places[leaf]) = ([], []);
        for (var i = 0; i < members.Nodes.Length; i++)
        {
            var leaf = _groups.GetLeaf(members.Nodes[i]);
            _cycle.Scratch.PlaceOf[members.Nodes[i]] = nodes[leaf].Count;
            nodes[leaf].Add(members.Nodes[i]);
            places[leaf].Add(members.Places[i]);
        }

        return [.. nodes.Zip(places, (leaf, at) => new TieBreakOrder([.. leaf], [.. at]))];
    }

    private void EvaluateAll()
    {
        for (var leaf = 0; leaf < _leaves.Length; leaf++)
        {
            var tree = _cycle.Scratch.GetTree(leaf);
            var nodes = _leaves[leaf].Nodes;
            tree.Reset(nodes.Length);
            for (var position = 0; position < nodes.Length; position++)
                tree.SetLeaf(position, GetSortKey(nodes[position], null));
            tree.Build();
        }
    }

    private void Evaluate(int node, PendingTask? slot)
    {
        if (_query.Class.Has(node))
            _cycle.Scratch.GetTree(_groups.GetLeaf(node)).Update(_cycle.Scratch.PlaceOf[node], GetSortKey(node, slot));
    }

    private ulong GetSortKey(int node, PendingTask? slot)
    {
        var candidate = _query.GetCandidate(node, slot);
        return _query.Accepts(candidate) ? NodeSortKey.Compute(candidate) : TournamentTree.None;
    }

    /// <summary>
    /// Re-evaluates the nodes of the replaced tasks from the perspective of <paramref name="seenBy"/>.
    /// </summary>
    private void AdjustForReplacedTasks(PendingTask slot, PendingTask? seenBy, int sign)
    {
        foreach (var task in slot.Replaces)
        {
            var node = _cycle.IndexOf(task.Node);
            if (node < 0)
                continue;
            Evaluate(node, seenBy);
            if (_query.IsCounted(task))
                CountBranches(node, sign);
        }
    }

    private void CountBranches(int node, int tasks)
    {
        foreach (var branch in _query.SpreadMap.GetPath(_query.SpreadMap.GetLeaf(node)))
            _branchTasks[branch] += tasks;
    }

    private int FindBest(ulong start)
    {
        var best = -1;
        for (var leaf = 0; leaf < _leaves.Length; leaf++)
        {
            if (_cycle.Scratch.GetTree(leaf).Least != TournamentTree.None && (best < 0 || IsBetter(leaf, best, start)))
                best = leaf;
        }

        return best < 0 ? -1 : _leaves[best].Nodes[FindPosition(best, start)];
    }

    private bool IsBetter(int leaf, int other, ulong start)
    {
        var (key, otherKey) = (_cycle.Scratch.GetTree(leaf).Least, _cycle.Scratch.GetTree(other).Least);
        if ((key & NodeSortKey.FailingNodeBit) != (otherKey & NodeSortKey.FailingNodeBit))
            return key < otherKey;

        var (path, otherPath) = (_groups.GetPath(leaf), _groups.GetPath(other));
        for (var level = 0; level < path.Length; level++)
        {
            var (tasks, otherTasks) = (_branchTasks[path[level]], _branchTasks[otherPath[level]]);
            if (tasks != otherTasks)
                return tasks < otherTasks;
        }

        if (_groups.GetScore(leaf) != _groups.GetScore(other))
            return _groups.GetScore(leaf) > _groups.GetScore(other);
        if (key != otherKey)
            return key < otherKey;
        var position = _leaves[leaf].Places[FindPosition(leaf, start)];
        var otherPlace = _leaves[other].Places[FindPosition(other, start)];
        return TieBreaker.GetDistance(start, position) < TieBreaker.GetDistance(start, otherPlace);
    }

    private int FindPosition(int leaf, ulong start) =>
        _cycle.Scratch.GetTree(leaf).FindFirstMin(_leaves[leaf].FindFirstFrom(start));
}
