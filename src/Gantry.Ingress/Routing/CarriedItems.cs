namespace Gantry.Ingress.Routing;

/// <summary>Objects that pass from one route table to the next for as long as each table uses them. Not thread-safe.</summary>
internal sealed class CarriedItems<TKey, TValue>
    where TKey : notnull
{
    private Dictionary<TKey, TValue> _next = [];

    /// <summary>The objects of the last complete table.</summary>
    public Dictionary<TKey, TValue> Items { get; private set; } = [];

    /// <summary>Returns the object for the table that is being built.</summary>
    /// <param name="isCurrent">Whether the object of the last table can stay. By default it can.</param>
    public TValue GetOrAdd(TKey key, Func<TValue> create, Func<TValue, bool>? isCurrent = null)
    {
        if (_next.TryGetValue(key, out var added) && (isCurrent?.Invoke(added) ?? true))
            return added;
        var canStay = Items.TryGetValue(key, out var known) && (isCurrent?.Invoke(known) ?? true);
        return _next[key] = canStay ? known! : create();
    }

    /// <summary>Completes the new table.</summary>
    /// <returns>The objects that only the table before it has used.</returns>
    public List<TValue> RemoveUnused()
    {
        var unused = Items.Values.Except(_next.Values).ToList();
        Items = _next;
        _next = [];
        return unused;
    }
}
