namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Groups of nodes that differ only by their keys: nodes of the same innermost spread branch and, if the request has
/// preferences, of the same preference score.
/// </summary>
internal sealed class EquivalentNodeGroups
{
    private readonly SpreadTree _map;
    private readonly int[]? _leafByNode;
    private readonly List<(int Branch, int Score)> _leaves = [];

    public EquivalentNodeGroups(SchedulingCycle cycle, SpreadTree map, PreferenceScores? preferences)
    {
        _map = map;
        if (preferences is null)
            return;
        _leafByNode = new int[cycle.Nodes.Length];
        var known = new Dictionary<(int Branch, int Score), int>();
        for (var node = 0; node < _leafByNode.Length; node++)
        {
            var (branch, score) = (map.GetLeaf(node), preferences[node]);
            if (!known.TryGetValue((branch, score), out var leaf))
            {
                known[(branch, score)] = leaf = _leaves.Count;
                _leaves.Add((branch, score));
            }

            _leafByNode[node] = leaf;
        }
    }

    public int Count => _leafByNode is null ? _map.LeafCount : _leaves.Count;

    public int GetLeaf(int node) => _leafByNode is null ? _map.GetLeaf(node) : _leafByNode[node];

    /// <returns>The leaf's spread branch on every level, outermost first.</returns>
    public int[] GetPath(int leaf) => _map.GetPath(_leafByNode is null ? leaf : _leaves[leaf].Branch);

    public int GetScore(int leaf) => _leafByNode is null ? 0 : _leaves[leaf].Score;
}
