namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Caches the <see cref="SpreadTree"/> of each list of properties in this cycle.</summary>
internal sealed class NodesBySpreadLabelCache(SchedulingCycle cycle)
{
    private const int MaxEntries = 100;

    private readonly Dictionary<string, SpreadTree> _retained = new(StringComparer.Ordinal);
    private SpreadTree? _flat;

    public SpreadTree GetOrCreate(IReadOnlyList<string> properties)
    {
        if (properties.Count == 0)
            return _flat ??= new SpreadTree(cycle, []);

        var key = string.Join('\n', properties);
        if (_retained.TryGetValue(key, out var known))
            return known;
        if (_retained.Count >= MaxEntries)
            _retained.Clear();
        return _retained[key] = new SpreadTree(cycle, properties);
    }
}
