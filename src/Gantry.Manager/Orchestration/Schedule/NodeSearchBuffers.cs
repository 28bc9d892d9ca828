namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Buffers reused by consecutive searches: a cycle searches the same nodes thousands of times.</summary>
internal sealed class NodeSearchBuffers(int nodes)
{
    private readonly List<TournamentTree> _trees = [];

    /// <summary>The index of each node in its leaf's member list, by ring position.</summary>
    public int[] PlaceOf { get; } = new int[nodes];

    public TournamentTree GetTree(int leaf)
    {
        while (_trees.Count <= leaf)
            _trees.Add(new TournamentTree());
        return _trees[leaf];
    }
}
