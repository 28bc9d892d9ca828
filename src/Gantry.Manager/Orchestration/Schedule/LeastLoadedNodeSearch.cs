using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// Finds the best node of a spread group without looking at all nodes, as long as most run no task of the service:
/// those are ordered as in <see cref="ComputedNodeClass.CatchUpByLoad"/>, and any of them that fits precedes all other
/// nodes.
/// </summary>
internal sealed class LeastLoadedNodeSearch(SchedulingCycle cycle, PreparedPlacementRequest query)
{
    // This many rejections in a row mean that few nodes fit: then checking each node once is cheaper.
    private const int MaxRejections = 32;

    // A group search first checks every node; this one skips about one node per task at worst. Measured on 667 nodes,
    // it is nearly twice as fast at 7 nodes per task, a fifth faster at 2 and no faster at 1.
    private const int NodesPerTask = 2;

    private readonly List<int> _setAside = [];
    private int _rejections;

    public static bool CanHandle(PreparedPlacementRequest query)
    {
        var tasks = query.Request.Slots.Count + query.Tally.Count;
        return query.Strategy is SchedulingStrategy.Spread or SchedulingStrategy.Unrecognized
            && query.SpreadMap.LeafCount == 1
            && query.Preferences is null
            && tasks * NodesPerTask <= query.Class.Count
            && query.Request.Slots.All(slot => slot.Replaces.Count == 0);
    }

    /// <returns>-1 when this search cannot decide: then use a <see cref="BestNodeSearch"/>.</returns>
    public int Find(PendingTask slot, ulong start)
    {
        var byLoad = query.Class.CatchUpByLoad();
        while (_rejections < MaxRejections && byLoad.Least != TournamentTree.None)
        {
            var position = byLoad.FindFirstMin(query.Class.ByRing.FindFirstFrom(start));
            var node = query.Class.ByRing.Nodes[position];
            var (tasks, failures) = cycle.GetCountsOnNode(query.Tally, node);
            if (tasks == 0 && failures == 0)
            {
                if (query.Accepts(query.GetCandidate(node, slot)))
                    return query.NodesWithImage.Length == 0 ? node : WithImage(byLoad, slot, start) ?? node;
                _rejections++;
            }

            byLoad.Update(position, TournamentTree.None);
            _setAside.Add(position);
        }

        return -1;
    }

    /// <returns>
    /// The first node clockwise that is as good as the best one and has the image; null when there is none.
    /// </returns>
    private int? WithImage(TournamentTree byLoad, PendingTask slot, ulong start)
    {
        var homes = query.NodesWithImage;
        var first = Math.Max(0, Array.FindIndex(homes, home => cycle.Nodes[home].RingPlace >= start));
        for (var i = 0; i < homes.Length; i++)
        {
            var node = homes[(first + i) % homes.Length];
            var isAsGood =
                query.Class.Has(node)
                && byLoad[query.Class.GetPosition(node)] == byLoad.Least
                && cycle.GetCountsOnNode(query.Tally, node) is (0, 0);
            if (isAsGood && query.Accepts(query.GetCandidate(node, slot)))
                return node;
        }

        return null;
    }

    /// <summary>Restores the tree for the next group.</summary>
    public void Restore()
    {
        var byLoad = query.Class.CatchUpByLoad();
        foreach (var position in _setAside)
            byLoad.Update(position, cycle.GetLoadKey(query.Class.ByRing.Nodes[position]));
        _setAside.Clear();
    }
}
