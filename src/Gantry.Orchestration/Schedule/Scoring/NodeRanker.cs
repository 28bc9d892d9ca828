using Gantry.Model.Services;
using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule.Scoring;

/// <summary>Ranks the nodes that fit one slot. Placing and explaining share this order.</summary>
internal sealed class NodeRanker(SchedulingCycle cycle, PreparedPlacementRequest query, PendingTask slot, ulong start)
{
    private readonly int[] _branchTasks = CountBranches(cycle, query, slot);

    private Comparer<RatedNode> Order =>
        Comparer<RatedNode>.Create((left, right) => Compare(left.Candidate, left.Key, right.Candidate, right.Key));

    /// <returns>The ring position of the best node, or -1 if none fits.</returns>
    public int FindBest() => RateNodes().Min(Order)?.Candidate.Index ?? -1;

    /// <returns>The winner, then the best <paramref name="runnersUp"/> of the others.</returns>
    public IReadOnlyList<NodeScore> RankWithWinner(int winner, int runnersUp) =>
        [ComputeScore(query.GetCandidate(winner, slot)), .. Rank(node => node != winner, runnersUp)];

    /// <returns>The best <paramref name="max"/> of the nodes that fit, best first.</returns>
    public IEnumerable<NodeScore> Rank(Func<int, bool> isRequested, int max) =>
        RateNodes()
            .Where(node => isRequested(node.Candidate.Index))
            .Order(Order)
            .Take(max)
            .Select(node => ComputeScore(node.Candidate));

    private IEnumerable<RatedNode> RateNodes() =>
        Enumerable
            .Range(0, cycle.Nodes.Length)
            .Select(node => query.GetCandidate(node, slot))
            .Where(candidate => query.Accepts(candidate))
            .Select(candidate => new RatedNode(candidate, NodeSortKey.Compute(candidate)));

    private static int[] CountBranches(SchedulingCycle cycle, PreparedPlacementRequest query, PendingTask slot)
    {
        var tasks = new int[query.SpreadTree.BranchCount];
        foreach (var (node, count) in query.Counts.Tasks.Index())
            Add(node, count);
        foreach (var task in slot.Replaces)
        {
            if (query.IsCounted(task) && cycle.IndexOf(task.Node) is >= 0 and var node)
                Add(node, -1);
        }

        return tasks;

        void Add(int node, int count)
        {
            foreach (var branch in query.SpreadTree.GetPath(node))
                tasks[branch] += count;
        }
    }

    private int Compare(in CandidateNode left, ulong leftKey, in CandidateNode right, ulong rightKey)
    {
        var compared = (leftKey & NodeSortKey.FailingNodeBit).CompareTo(rightKey & NodeSortKey.FailingNodeBit);
        if (compared != 0)
            return compared;

        var (leftPath, rightPath) = (GetPath(left), GetPath(right));
        for (var level = 0; level < leftPath.Length; level++)
        {
            compared = _branchTasks[leftPath[level]].CompareTo(_branchTasks[rightPath[level]]);
            if (compared != 0)
                return compared;
        }

        if (query.Preferences is { } preferences && preferences[left.Index] != preferences[right.Index])
            return preferences[right.Index].CompareTo(preferences[left.Index]);

        return leftKey == rightKey
            ? TieBreaker
                .GetDistance(start, GetTieBreakPosition(left))
                .CompareTo(TieBreaker.GetDistance(start, GetTieBreakPosition(right)))
            : leftKey.CompareTo(rightKey);
    }

    private int[] GetPath(in CandidateNode candidate) => query.SpreadTree.GetPath(candidate.Index);

    private ulong GetTieBreakPosition(in CandidateNode candidate) =>
        query.Strategy == SchedulingStrategy.RoundRobin
            ? (ulong)cycle.GetNameRank(candidate.Index)
            : candidate.Load.RingPlace;

    private NodeScore ComputeScore(in CandidateNode candidate)
    {
        var load = candidate.Load;
        var reserved = load.Held - candidate.Vacated.Amount;
        var tasks = load.Tasks - candidate.Vacated.Tasks;
        return new NodeScore(
            load.Node.Id,
            load.Node.Name,
            (slot.Only ?? slot.Preferred) == load.Node.Id,
            candidate.Failures >= NodeSortKey.FailureThreshold,
            GetBranches(candidate),
            query.Preferences?[candidate.Index],
            candidate.ServiceTasks,
            candidate.Failures,
            ReservedShare.Compute(reserved, load.Capacity) / 1_000_000.0,
            ReservedShare.Compute(reserved + query.Need, load.Capacity) / 1_000_000.0,
            tasks,
            query.Strategy == SchedulingStrategy.Epvm
                ? MarginalPlacementCost.Compute(load, query.Need, candidate.Vacated.Amount, tasks)
                : null,
            query.Strategy == SchedulingStrategy.RoundRobin
                ? GetRoundRobinOffset(cycle.GetNameRank(candidate.Index))
                : null,
            query.NodesWithImage.Length > 0 && !query.IsImageMissing(candidate.Index)
        );
    }

    private int GetRoundRobinOffset(int nameRank) => (nameRank - (int)start + cycle.Nodes.Length) % cycle.Nodes.Length;

    private List<SpreadGroupTaskCount> GetBranches(in CandidateNode candidate)
    {
        var path = GetPath(candidate);
        var branches = new List<SpreadGroupTaskCount>(path.Length);
        for (var level = 0; level < path.Length; level++)
        {
            var property = query.SpreadTree.Properties[level];
            var value = NodeProperty.TryParse(property)?.GetValue(candidate.Load.Node) ?? "";
            branches.Add(new SpreadGroupTaskCount(property, value, _branchTasks[path[level]]));
        }

        return branches;
    }

    private sealed record RatedNode(CandidateNode Candidate, ulong Key);
}
