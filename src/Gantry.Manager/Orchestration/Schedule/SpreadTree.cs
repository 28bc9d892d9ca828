using Gantry.Manager.Orchestration.Schedule.Filters;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// The tree that nodes form by the values of the properties to spread over, outermost first. Nodes without a property
/// belong to the branch of the empty value, as in Swarm.
/// </summary>
internal sealed class SpreadTree
{
    private readonly int[] _leafByNode;
    private readonly List<int[]> _paths = [];

    public SpreadTree(SchedulingCycle cycle, IReadOnlyList<string> properties)
    {
        Properties = properties;
        _leafByNode = new int[cycle.Nodes.Length];
        if (properties.Count == 0)
        {
            _paths.Add([]);
            return;
        }

        var readers = properties.Select(NodeProperty.TryParse).ToList();
        var branches = new Dictionary<(int Parent, string Value), int>();
        var leaves = new Dictionary<int, int>();
        for (var node = 0; node < _leafByNode.Length; node++)
        {
            var path = new int[readers.Count];
            var branch = -1;
            for (var level = 0; level < path.Length; level++)
            {
                var value = readers[level]?.GetValue(cycle.Nodes[node].Node) ?? "";
                if (!branches.TryGetValue((branch, value), out var next))
                    branches[(branch, value)] = next = branches.Count;
                path[level] = branch = next;
            }

            if (!leaves.TryGetValue(branch, out var leaf))
            {
                leaves[branch] = leaf = leaves.Count;
                _paths.Add(path);
            }

            _leafByNode[node] = leaf;
        }

        BranchCount = branches.Count;
    }

    public IReadOnlyList<string> Properties { get; }

    /// <summary>The number of branches on all levels.</summary>
    public int BranchCount { get; }

    public int LeafCount => _paths.Count;

    /// <summary>The innermost branch that contains the node.</summary>
    public int GetLeaf(int node) => _leafByNode[node];

    /// <returns>The leaf's branch on every level, outermost first.</returns>
    public int[] GetPath(int leaf) => _paths[leaf];
}
