namespace Gantry.Web.Parts;

/// <summary>The rows of a table, in the order and selection that its reader chose.</summary>
/// <remarks>
/// Browsers interpret this code, and lists of thousands change several times a second: what was worked out for an item is kept,
/// and only what is new is sorted.
/// </remarks>
/// <param name="keyOf">What identifies an item and orders the rows until the reader chooses a column.</param>
/// <param name="textOf">In which the filter searches.</param>
public sealed class TableRows<T>(Func<T, IComparable> keyOf, Func<T, string> textOf)
    where T : class
{
    /// <summary>Shorter lists are sorted anew each time: what a column shows may come from elsewhere than the item.</summary>
    private const int Many = 100;

    /// <summary>Placing so many rows takes a browser about 40 ms.</summary>
    private const int MostPlacedAtOnce = 1_000;

    private readonly Dictionary<T, TableRow<T>> _byItem = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<IComparable, TableRow<T>> _byKey = [];
    private List<TableRow<T>> _sorted = [];
    private TableSortOrder<T>? _order;
    private int _round;

    /// <param name="order">Null: by the key.</param>
    /// <param name="query">Words that all have to occur.</param>
    /// <returns>Null if there is more to sort than one call does: ask again, after the browser has drawn.</returns>
    public List<TableRow<T>>? Arrange(IReadOnlyCollection<T> items, TableSortOrder<T>? order, string query)
    {
        if (order != _order || items.Count <= Many)
            _sorted.ForEach(row => row.IsPlaced = false);
        _order = order;
        var unplaced = Find(items);
        if (unplaced.Count > 0 || _sorted.Count != items.Count)
            _sorted = Merge(unplaced);
        if (_byItem.Count != items.Count)
            ForgetMissing();
        if (_sorted.Count < items.Count)
            return null;
        var words = query.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return words.Length == 0 ? _sorted : _sorted.FindAll(row => Array.TrueForAll(words, word => (row.Text ??= textOf(row.Item)).Contains(word, StringComparison.OrdinalIgnoreCase)));
    }

    /// <returns>The rows whose place is to be found now.</returns>
    private List<TableRow<T>> Find(IReadOnlyCollection<T> items)
    {
        _round++;
        List<TableRow<T>> unplaced = [];
        foreach (var item in items)
        {
            var row = _byItem.GetValueOrDefault(item) ?? RowOf(item);
            row.Round = _round;
            if (row.IsPlaced || unplaced.Count == MostPlacedAtOnce)
                continue;
            row.SortedBy = _order?.By(item);
            unplaced.Add(row);
        }

        return unplaced;
    }

    /// <summary>The row of an item that has changed stays the same row: a button in it keeps the focus.</summary>
    private TableRow<T> RowOf(T item)
    {
        var key = keyOf(item);
        if (_byKey.TryGetValue(key, out var row) && row.Round != _round)
        {
            _byItem.Remove(row.Item);
            (row.Item, row.Text, row.IsPlaced) = (item, null, false);
        }
        else
        {
            row = _byKey[key] = new TableRow<T>(item, key);
        }

        return _byItem[item] = row;
    }

    private List<TableRow<T>> Merge(List<TableRow<T>> fresh)
    {
        fresh.Sort(Compare);
        var merged = new List<TableRow<T>>(_sorted.Count + fresh.Count);
        var next = 0;
        foreach (var row in _sorted)
        {
            if (row.Round != _round || !row.IsPlaced)
                continue;
            while (next < fresh.Count && Compare(fresh[next], row) < 0)
                merged.Add(fresh[next++]);
            merged.Add(row);
        }

        merged.AddRange(fresh[next..]);
        foreach (var row in fresh)
            row.IsPlaced = true;
        return merged;
    }

    private void ForgetMissing()
    {
        foreach (var row in _byItem.Values.Where(r => r.Round != _round).ToList())
        {
            _byItem.Remove(row.Item);
            if (_byKey.GetValueOrDefault(row.Key) == row)
                _byKey.Remove(row.Key);
        }
    }

    private int Compare(TableRow<T> a, TableRow<T> b) => Compare(a.SortedBy, b.SortedBy) switch
    {
        0 => Compare(a.Key, b.Key),
        var order => _order!.IsDescending ? -order : order,
    };

    private static int Compare(IComparable? a, IComparable? b)
    {
        if (a is string x && b is string y)
            return string.CompareOrdinal(x, y);
        return a is null ? b is null ? 0 : -1 : a.CompareTo(b);
    }
}

/// <summary>What the reader chose to sort by.</summary>
public sealed record TableSortOrder<T>(Func<T, IComparable?> By, bool IsDescending);

/// <summary>A row of a table: the same object as long as the table shows the item, whatever changes in it.</summary>
public sealed class TableRow<T>(T item, IComparable key)
{
    public T Item { get; internal set; } = item;

    internal IComparable Key => key;

    internal IComparable? SortedBy { get; set; }

    /// <summary>Null: not needed yet.</summary>
    internal string? Text { get; set; }

    /// <summary>When the list last contained the item.</summary>
    internal int Round { get; set; }

    /// <summary>False for an item that is new or has changed: it may belong elsewhere.</summary>
    internal bool IsPlaced { get; set; }
}
