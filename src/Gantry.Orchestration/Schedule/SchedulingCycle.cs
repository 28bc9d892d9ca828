using Gantry.Model.Ids;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// All nodes of a cycle, including what the cycle has placed. Nodes are identified by their position on the tie-break
/// ring.
/// </summary>
internal sealed class SchedulingCycle
{
    private readonly Dictionary<NodeId, int> _indexes;
    private readonly Dictionary<string, ServiceTaskCounts> _counts = new(StringComparer.Ordinal);
    private readonly Lazy<NodeNameOrder> _byName;

    public SchedulingCycle(IReadOnlyList<SchedulerNode> views)
    {
        Nodes = [.. views.Select(view => new NodeAllocationState(view, TieBreaker.GetRingPosition(view.Node.Name)))];
        Array.Sort(Nodes, static (a, b) =>
            a.RingPlace.CompareTo(b.RingPlace) is not 0 and var order
                ? order
                : string.CompareOrdinal(a.Node.Name, b.Node.Name)
        );
        _byName = new Lazy<NodeNameOrder>(() => NodeNameOrder.Create(Nodes));

        _indexes = new Dictionary<NodeId, int>(Nodes.Length);
        for (var i = 0; i < Nodes.Length; i++)
            _indexes.Add(Nodes[i].Node.Id, i);
        foreach (var view in views)
        {
            foreach (var volume in view.Volumes)
                Volumes.Add(volume, IndexOf(view.Node.Id));
        }
    }

    public NodeAllocationState[] Nodes { get; }

    /// <summary>Ring positions sorted by node name.</summary>
    public int[] ByName => _byName.Value.Nodes;

    public VolumeLocations Volumes { get; } = new();

    /// <returns>-1 for a node that is not in the set.</returns>
    public int IndexOf(NodeId node) => _indexes.TryGetValue(node, out var index) ? index : -1;

    /// <summary>The index in <see cref="ByName"/> of the node at this ring position.</summary>
    public int GetNameRank(int node) => _byName.Value.RankOf[node];

    /// <param name="before">
    /// Where the service's tasks were before this cycle: ignored once a task of it was placed.
    /// </param>
    public ServiceTaskCounts GetTaskCounts(string service, IReadOnlyList<TaskCountOnNode> before)
    {
        if (_counts.TryGetValue(service, out var counts))
            return counts;

        _counts[service] = counts = new ServiceTaskCounts(new int[Nodes.Length], new int[Nodes.Length]);
        foreach (var present in before)
        {
            if (IndexOf(present.Node) is >= 0 and var node)
                (counts.Tasks[node], counts.Failures[node]) = (present.Tasks, present.RecentFailures);
        }

        return counts;
    }

    public void Assign(PreparedPlacementRequest query, PendingTask slot, int node)
    {
        Nodes[node].Assign(query, slot);
        foreach (var volume in query.Volumes)
            Volumes.Add(volume, node);
        query.Counts.Tasks[node]++;
    }
}

/// <summary>The nodes of a cycle by name: for round robin, and for lists of nodes.</summary>
/// <param name="Nodes">Ring positions sorted by node name.</param>
/// <param name="RankOf">By ring position: the node's index in <paramref name="Nodes"/>.</param>
internal sealed record NodeNameOrder(int[] Nodes, int[] RankOf)
{
    public static NodeNameOrder Create(NodeAllocationState[] ring)
    {
        int[] nodes = [.. Enumerable.Range(0, ring.Length).OrderBy(i => ring[i].Node.Name, StringComparer.Ordinal)];
        var rankByNode = new int[ring.Length];
        for (var rank = 0; rank < nodes.Length; rank++)
            rankByNode[nodes[rank]] = rank;
        return new NodeNameOrder(nodes, rankByNode);
    }
}
