using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// Explains why no node fits a slot: counts over all nodes, and details for those closest to fitting.
/// </summary>
internal sealed class PlacementFailureReport(SchedulingCycle cycle, PreparedPlacementRequest query, PendingTask slot)
{
    // The effort of a fix: editing a number, freeing a port, labelling or opening a node, moving data, another image,
    // repairing a machine. Only the order matters, and that two small changes are better than one large.
    private static readonly int[] Costs = BuildCostsByFilter();

    private static readonly NodeFilterKind[] Filters = Enum.GetValues<NodeFilterKind>();

    public PlacementDecision.Unschedulable ToDecision()
    {
        var nodes = GetCandidateNodes();
        var counts = new int[Filters.Length];
        var nearest = new PriorityQueue<int, (double Cost, int Rank)>(
            Comparer<(double, int)>.Create((left, right) => right.CompareTo(left))
        );
        foreach (var node in nodes)
        {
            var candidate = query.GetCandidate(node, slot);
            var failedFilters = query.GetFailedFilters(candidate);
            Count(failedFilters, counts);
            nearest.Enqueue(node, (EstimateFixCost(failedFilters, candidate), cycle.GetNameRank(node)));
            if (nearest.Count > Math.Max(1, query.Request.ExplainedNodes))
                nearest.Dequeue();
        }

        var explained = new List<int>();
        while (nearest.TryDequeue(out var node, out _))
            explained.Add(node);
        explained.Reverse();
        List<PlacementRejection> rejections = [.. explained.SelectMany(GetRejections)];
        var change = explained.Count == 0 ? null : SuggestFix(explained[0], rejections);
        return new PlacementDecision.Unschedulable(slot, Summarize(nodes.Length, counts, change), rejections, change);
    }

    /// <summary>Every filter that rejects the node, in filter order.</summary>
    public IEnumerable<PlacementRejection> GetRejections(int node)
    {
        var candidate = query.GetCandidate(node, slot);
        foreach (
            var (filter, reason, change) in query
                .Requirements.GetRejections(candidate.Load.Node)
                .Concat(GetDynamicRejections(candidate))
        )
            yield return new PlacementRejection(
                candidate.Load.Node.Id,
                candidate.Load.Node.Name,
                filter,
                reason,
                change
            );
    }

    private int[] GetCandidateNodes()
    {
        if (slot.Only is not { } only)
            return cycle.ByName;
        return cycle.IndexOf(only) is >= 0 and var node ? [node] : [];
    }

    private IEnumerable<(NodeFilterKind Filter, string Reason, string Change)> GetDynamicRejections(
        CandidateNode candidate
    )
    {
        var failedFilters = query.GetFailedFilters(candidate);
        if (HasFailed(failedFilters, NodeFilterKind.Cpu))
            yield return WithFilter(NodeFilterKind.Cpu, ResourceFilter.GetCpuRejection(candidate));
        if (HasFailed(failedFilters, NodeFilterKind.Memory))
            yield return WithFilter(NodeFilterKind.Memory, ResourceFilter.GetMemoryRejection(candidate));
        if (HasFailed(failedFilters, NodeFilterKind.Disk))
            yield return WithFilter(NodeFilterKind.Disk, ResourceFilter.GetDiskRejection(candidate));
        if (HasFailed(failedFilters, NodeFilterKind.DiskFull))
            yield return WithFilter(NodeFilterKind.DiskFull, DiskFullFilter.GetRejection(candidate));
        if (HasFailed(failedFilters, NodeFilterKind.Replicas))
            yield return (
                NodeFilterKind.Replicas,
                ReplicaLimitFilter.DescribeRejection(candidate),
                ReplicaLimitFilter.SuggestFix(candidate)
            );
        foreach (var rejection in HostPortFilter.GetRejections(candidate))
            yield return WithFilter(NodeFilterKind.Port, rejection);
        foreach (var rejection in VolumeFilter.GetRejections(candidate, cycle))
            yield return WithFilter(NodeFilterKind.Volume, rejection);
        foreach (
            var rejection in DiscreteResourceFilter
                .GetRejections(candidate)
                .Concat(AffinityFilter.GetRejections(candidate))
        )
            yield return rejection;
    }

    private static (NodeFilterKind Filter, string Reason, string Change) WithFilter(
        NodeFilterKind filter,
        (string Reason, string Change) rejection
    ) => (filter, rejection.Reason, rejection.Change);

    private static bool HasFailed(int failedFilters, NodeFilterKind filter) =>
        (failedFilters & (1 << (int)filter)) != 0;

    private static void Count(int failedFilters, int[] counts)
    {
        for (var filter = 0; filter < counts.Length; filter++)
            counts[filter] += (failedFilters >> filter) & 1;
    }

    private static double EstimateFixCost(int failedFilters, in CandidateNode candidate)
    {
        var cost = 0.0;
        for (var filter = 0; filter < Costs.Length; filter++)
            cost += ((failedFilters >> filter) & 1) * Costs[filter];

        // Reducing a reservation a little is better than reducing it to nothing.
        return cost + (100 * ResourceFilter.GetLargestShortfall(candidate));
    }

    private SuggestedPlacementFix SuggestFix(int node, IReadOnlyList<PlacementRejection> rejections)
    {
        var of = cycle.Nodes[node].Node;
        var own = rejections.Where(rejection => rejection.NodeId == of.Id).ToList();

        // Raising max_replicas_per_node would put two replicas on one volume.
        var changes = own.Where(rejection =>
                rejection.Filter != NodeFilterKind.Replicas || !query.Request.HasVolumePerNode
            )
            .Select(rejection => rejection.Change)
            .DefaultIfEmpty("add a node");
        return new SuggestedPlacementFix(of.Id, of.Name, $"{of.Name}: {string.Join(" and ", changes)}");
    }

    private string Summarize(int nodes, int[] counts, SuggestedPlacementFix? change)
    {
        if (change is null)
            return slot.Only is { } only ? $"node {only} is not in the cluster" : "the cluster has no nodes";

        var rejecting = Filters
            .Where(filter => counts[(int)filter] > 0)
            .Select(filter => $"{DescribeFilter(filter)} {counts[(int)filter]}");
        return $"0 of {nodes} {(nodes == 1 ? "node" : "nodes")} suitable ({string.Join(", ", rejecting)}); closest match: {change.Text}";
    }

    private static string DescribeFilter(NodeFilterKind filter) =>
        filter switch
        {
            NodeFilterKind.State => "not ready",
            NodeFilterKind.Availability => "paused or drained",
            NodeFilterKind.Platform => "platform",
            NodeFilterKind.Constraint => "constraint",
            NodeFilterKind.Cpu => "cpu",
            NodeFilterKind.Memory => "memory",
            NodeFilterKind.Disk => "disk",
            NodeFilterKind.DiskFull => "disk full",
            NodeFilterKind.Gpu => "gpu",
            NodeFilterKind.Generic => "generic resource",
            NodeFilterKind.Affinity => "affinity",
            NodeFilterKind.AntiAffinity => "anti-affinity",
            NodeFilterKind.Replicas => "max_replicas_per_node",
            NodeFilterKind.Port => "port",
            NodeFilterKind.Volume => "volume",
            _ => throw new ArgumentOutOfRangeException(nameof(filter), filter, "No such filter."),
        };

    private static int[] BuildCostsByFilter()
    {
        var costs = new int[Enum.GetValues<NodeFilterKind>().Length];
        costs[(int)NodeFilterKind.Cpu] = 100;
        costs[(int)NodeFilterKind.Memory] = 100;
        costs[(int)NodeFilterKind.Disk] = 100;
        costs[(int)NodeFilterKind.Replicas] = 250;
        costs[(int)NodeFilterKind.Port] = 300;
        costs[(int)NodeFilterKind.Affinity] = 350;
        costs[(int)NodeFilterKind.AntiAffinity] = 350;
        costs[(int)NodeFilterKind.DiskFull] = 450;
        costs[(int)NodeFilterKind.Gpu] = 600;
        costs[(int)NodeFilterKind.Generic] = 600;
        costs[(int)NodeFilterKind.Constraint] = 400;
        costs[(int)NodeFilterKind.Availability] = 500;
        costs[(int)NodeFilterKind.Volume] = 800;
        costs[(int)NodeFilterKind.Platform] = 900;
        costs[(int)NodeFilterKind.State] = 2_000;
        return costs;
    }
}
