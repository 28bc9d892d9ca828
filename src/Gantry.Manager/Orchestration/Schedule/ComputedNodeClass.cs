using Gantry.Manager.Orchestration.Schedule.Filters;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>
/// The nodes that pass the filters which do not depend on placement: state, availability, platform and constraints.
/// Cached, because thousands of services have the same few requirements.
/// </summary>
internal sealed class ComputedNodeClass
{
    private readonly SchedulingCycle _cycle;
    private readonly bool[] _has;
    private readonly TournamentTree _byLoad = new();
    private int[]? _positionByNode;
    private TieBreakOrder? _byName;
    private int _seen;

    public ComputedNodeClass(SchedulingCycle cycle, Placement placement, bool admitsFlapping)
    {
        _cycle = cycle;
        Wants = new LoadIndependentNodeRequirements(placement, admitsFlapping);
        _has = [.. cycle.Nodes.Select(node => Wants.AreMetBy(node.Node))];
        ByRing = TieBreakOrder.CreateByRing(cycle, Enumerable.Range(0, _has.Length).Where(Has));
    }

    public LoadIndependentNodeRequirements Wants { get; }

    public TieBreakOrder ByRing { get; }

    public TieBreakOrder ByName => _byName ??= TieBreakOrder.CreateByName(_cycle, _cycle.ByName.Where(Has));

    public int Count => ByRing.Nodes.Length;

    /// <summary>
    /// The members, at their positions in <see cref="ByRing"/>, with the key that they have for a service without tasks
    /// there. Cached across groups; this call brings it up to date.
    /// </summary>
    public TournamentTree CatchUpByLoad()
    {
        var changes = _cycle.Changes;
        if (_positionByNode is null || changes.Count - _seen > Count)
        {
            FillByLoad();
        }
        else
        {
            for (var i = _seen; i < changes.Count; i++)
            {
                if (Has(changes[i]))
                    _byLoad.Update(_positionByNode[changes[i]], _cycle.GetLoadKey(changes[i]));
            }
        }

        _seen = changes.Count;
        return _byLoad;
    }

    public bool Has(int node) => _has[node];

    /// <summary>The position of a member in <see cref="ByRing"/>. Call <see cref="CatchUpByLoad"/> first.</summary>
    public int GetPosition(int node) => _positionByNode![node]; // Created by the first CatchUpByLoad.

    private void FillByLoad()
    {
        _positionByNode ??= new int[_has.Length];
        _byLoad.Reset(Count);
        for (var position = 0; position < Count; position++)
        {
            _positionByNode[ByRing.Nodes[position]] = position;
            _byLoad.SetLeaf(position, _cycle.GetLoadKey(ByRing.Nodes[position]));
        }

        _byLoad.Build();
    }
}

/// <summary>Nodes in the order in which ties are broken: by ring position, or by name for round robin.</summary>
/// <param name="Nodes">Ring positions.</param>
/// <param name="Places">Ascending; the sort keys of <see cref="Nodes"/>.</param>
internal sealed record TieBreakOrder(int[] Nodes, ulong[] Places)
{
    public static TieBreakOrder CreateByRing(SchedulingCycle cycle, IEnumerable<int> nodes) =>
        Create(nodes, node => cycle.Nodes[node].RingPlace);

    public static TieBreakOrder CreateByName(SchedulingCycle cycle, IEnumerable<int> nodes) =>
        Create(nodes, node => (ulong)cycle.GetNameRank(node));

    /// <returns>The first member at or after <paramref name="start"/>, wrapping around.</returns>
    public int FindFirstFrom(ulong start)
    {
        var found = Array.BinarySearch(Places, start);
        if (found < 0)
            found = ~found;
        while (found > 0 && found <= Places.Length && Places[found - 1] == start)
            found--;
        return found == Places.Length ? 0 : found;
    }

    private static TieBreakOrder Create(IEnumerable<int> nodes, Func<int, ulong> getPosition)
    {
        int[] members = [.. nodes];
        return new TieBreakOrder(members, [.. members.Select(getPosition)]);
    }
}
