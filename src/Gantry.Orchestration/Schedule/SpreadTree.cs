using Gantry.Orchestration.Schedule.Filters;

namespace Gantry.Orchestration.Schedule;

/// <summary>
/// The tree that nodes form by the values of the properties to spread over, outermost first. Nodes without a property
/// belong to the branch of the empty value, as in Swarm.
/// </summary>
internal sealed class SpreadTree
{
    private readonly List<int[]> _paths = [];

    public SpreadTree(SchedulingCycle cycle, IReadOnlyList<string> properties)
    {
        Properties = properties;
        var readers = properties.Select(NodeProperty.TryParse).ToList();
        var branches = new Dictionary<(int Parent, string Value), int>();
        foreach (var node in cycle.Nodes)
        {
            var path = new int[readers.Count];
            var branch = -1;
            for (var level = 0; level < path.Length; level++)
            {
                var value = readers[level]?.GetValue(node.Node) ?? "";
                if (!branches.TryGetValue((branch, value), out var next))
                    branches[(branch, value)] = next = branches.Count;
                path[level] = branch = next;
            }

            _paths.Add(path);
        }

        BranchCount = branches.Count;
    }

    public IReadOnlyList<string> Properties { get; }

    /// <summary>The number of branches on all levels.</summary>
    public int BranchCount { get; }

    /// <returns>The node's branch on every level, outermost first.</returns>
    public int[] GetPath(int node) => _paths[node];
}
