namespace Gantry.Manager.Orchestration.Schedule;

/// <summary>Caches the <see cref="SpreadTree"/> of each list of properties in this cycle.</summary>
internal sealed class NodesBySpreadLabelCache(SchedulingCycle set)
{
    private const int MaxEntries = 100;

    private readonly Dictionary<string, SpreadTree> _kept = new(StringComparer.Ordinal);
    private SpreadTree? _flat;

    public SpreadTree GetOrCreate(IReadOnlyList<string> properties)
    {
        if (properties.Count == 0)
            return _flat ??= new SpreadTree(set, []);

        var key = string.Join('\n', properties);
        if (_kept.TryGetValue(key, out var known))
            return known;
        if (_kept.Count >= MaxEntries)
            _kept.Clear();
        return _kept[key] = new SpreadTree(set, properties);
    }
}
