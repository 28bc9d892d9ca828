using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Caches the <see cref="ComputedNodeClass"/> of each set of requirements in this cycle.</summary>
internal sealed class ComputedNodeClassCache(SchedulingCycle cycle)
{
    // A class takes about 20 bytes per node. A thousand different sets of constraints in one cycle is far beyond normal
    // use; beyond that it costs time, not memory.
    private const int MaxEntries = 1_000;

    private readonly Dictionary<string, ComputedNodeClass> _retained = new(StringComparer.Ordinal);
    private ComputedNodeClass? _everything;

    public ComputedNodeClass GetOrCreate(Placement placement, bool admitsFlapping)
    {
        // Rare enough to need no cache; at all other times the flag makes no difference.
        if (admitsFlapping && cycle.Nodes.Any(node => node.Node is { State: NodeState.Ready, IsSteady: false }))
            return new ComputedNodeClass(cycle, placement, admitsFlapping);
        if (placement.Platform is null && placement.Constraints.Count == 0)
            return _everything ??= new ComputedNodeClass(cycle, placement, admitsFlapping: false);

        var key =
            placement.Constraints.Count == 1 && placement.Platform is null
                ? placement.Constraints[0]
                : string.Join('\n', placement.Constraints.Append("").Append(placement.Platform));
        if (_retained.TryGetValue(key, out var known))
            return known;
        if (_retained.Count >= MaxEntries)
            _retained.Clear();
        return _retained[key] = new ComputedNodeClass(cycle, placement, admitsFlapping: false);
    }
}
