using Gantry.Manager.Orchestration.Schedule.Scoring;
using Gantry.Model.Ids;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// All nodes of a cycle, including what the cycle has placed. Nodes are identified by their position on the tie-break
/// ring.
/// </summary>
internal sealed class SchedulingCycle
{
    /// <summary>
    /// Maximum length of <see cref="Changes"/> per node: that takes no more memory than the rest of a node does.
    /// </summary>
    private const int MaxChanges = 64;

    private readonly Dictionary<NodeId, int> _indexes;
    private readonly Dictionary<string, ServiceTaskCounts> _counts = new(StringComparer.Ordinal);
    private readonly Lazy<NodeNameOrder> _byName;
    private readonly int[] _entryByNode;
    private bool _hasPlacedVolumes;

    public SchedulingCycle(IReadOnlyList<SchedulerNode> views)
    {
        Nodes = [.. views.Select(view => new NodeAllocationState(view, TieBreaker.GetRingPosition(view.Node.Name)))];
        Array.Sort(Nodes, static (a, b) =>
            a.RingPlace.CompareTo(b.RingPlace) is not 0 and var order
                ? order
                : string.CompareOrdinal(a.Node.Name, b.Node.Name)
        );
        _byName = new Lazy<NodeNameOrder>(() => NodeNameOrder.Create(Nodes));
        Scratch = new NodeSearchBuffers(Nodes.Length);
        Classes = new ComputedNodeClassCache(this);
        SpreadMaps = new NodesBySpreadLabelCache(this);
        _entryByNode = new int[Nodes.Length];
        Array.Fill(_entryByNode, -1);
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

    public NodeSearchBuffers Scratch { get; }

    public ComputedNodeClassCache Classes { get; }

    public NodesBySpreadLabelCache SpreadMaps { get; }

    public VolumeLocations Volumes { get; } = new();

    /// <summary>
    /// Every node whose load changed, in order: anything that keeps nodes sorted by load catches up from here.
    /// </summary>
    public List<int> Changes { get; } = [];

    /// <summary>See <see cref="TaskPlacer.TryReset"/>.</summary>
    public bool TryReset(Func<NodeId, (ResourceAmount Held, int Tasks)> heldOn)
    {
        if (_hasPlacedVolumes || Changes.Count > MaxChanges * Nodes.Length)
            return false;

        _counts.Clear();
        for (var i = 0; i < Nodes.Length; i++)
        {
            var (reserved, tasks) = heldOn(Nodes[i].Node.Id);
            if (Nodes[i].Reset(reserved, tasks))
                Changes.Add(i);
        }

        return true;
    }

    /// <returns>-1 for a node that is not in the set.</returns>
    public int IndexOf(NodeId node) => _indexes.TryGetValue(node, out var index) ? index : -1;

    /// <summary>The index in <see cref="ByName"/> of the node at this ring position.</summary>
    public int GetNameRank(int node) => _byName.Value.RankOf[node];

    /// <param name="before">
    /// Where the service's tasks were before this cycle: ignored once a task of it was placed.
    /// </param>
    public ServiceTaskCounts GetTaskCounts(string service, IReadOnlyList<TaskCountOnNode> before, int capacity)
    {
        if (_counts.TryGetValue(service, out var counts))
            return counts;

        _counts[service] = counts = new ServiceTaskCounts(capacity);
        foreach (var present in before)
        {
            if (IndexOf(present.Node) is >= 0 and var node)
                counts.Add(node, present.Tasks, present.RecentFailures);
        }

        return counts;
    }

    /// <summary>
    /// Makes <see cref="GetCountsOnNode"/> return the counts of this service. Pair with <see cref="Close"/>.
    /// </summary>
    public void Open(ServiceTaskCounts counts)
    {
        for (var i = 0; i < counts.Count; i++)
            _entryByNode[counts[i].Node] = i;
    }

    public void Close(ServiceTaskCounts counts)
    {
        for (var i = 0; i < counts.Count; i++)
            _entryByNode[counts[i].Node] = -1;
    }

    public (int Tasks, int Failures) GetCountsOnNode(ServiceTaskCounts open, int node)
    {
        var entry = _entryByNode[node];
        return entry < 0 ? (0, 0) : (open[entry].Tasks, open[entry].Failures);
    }

    /// <summary>The spread key of the node for a service without tasks there.</summary>
    public ulong GetLoadKey(int node) =>
        SpreadSortKey.Compute(0, 0, Nodes[node].GetReservedShare(default), Nodes[node].Tasks, lacksImage: false);

    public void Assign(PreparedPlacementRequest query, PendingTask slot, int node)
    {
        Nodes[node].Assign(query, slot);
        for (var i = 0; i < query.Volumes.Count; i++)
            Volumes.Add(query.Volumes[i], node);
        _hasPlacedVolumes |= query.Volumes.Count > 0;
        if (_entryByNode[node] < 0)
            _entryByNode[node] = query.Tally.Add(node, 0, 0);
        query.Tally.AddTasks(_entryByNode[node], 1);
        Changes.Add(node);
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
