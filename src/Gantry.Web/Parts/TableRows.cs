using Gantry.Web.Client;

namespace Gantry.Web.Parts;

/// <summary>The rows of a table, in the order and selection that the user chose.</summary>
/// <remarks>
/// Browsers interpret this code, and lists of thousands change several times a second: what was worked out for an item
/// is kept, and only what is new is sorted.
/// </remarks>
/// <param name="getKey">
/// Returns the key that identifies an item and orders the rows until the user chooses a column.
/// </param>
/// <param name="getText">Returns the text that the filter searches.</param>
public sealed class TableRows<T>(Func<T, IComparable> getKey, Func<T, string> getText)
    where T : class
{
    /// <summary>
    /// Lists up to this length are fully sorted each time, because a column's value can change while its item does not.
    /// </summary>
    private const int BulkThreshold = 100;

    private readonly Dictionary<T, TableRow<T>> _byItem = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<IComparable, TableRow<T>> _byKey = [];
    private List<TableRow<T>> _sorted = [];
    private TableSortOrder<T>? _order;
    private int _round;

    /// <param name="order">The sort order, or null to sort by key.</param>
    /// <param name="query">Words that all have to occur.</param>
    /// <returns>Completes immediately for up to 100 items. Await it before the next call.</returns>
    public async Task<List<TableRow<T>>> ArrangeAsync(
        IReadOnlyCollection<T> items,
        TableSortOrder<T>? order,
        string query,
        TimeSlicer slicer
    )
    {
        var keepsPlaces = order == _order && items.Count > BulkThreshold;
        var unplaced = new List<TableRow<T>>();
        T[] present = [.. items];
        (_order, _round) = (order, _round + 1);
        await slicer.ForEachAsync(present, item =>
        {
            var row = _byItem.GetValueOrDefault(item) ?? GetOrCreateRow(item);
            (row.Round, row.IsPlaced) = (_round, row.IsPlaced && keepsPlaces);
            if (!row.IsPlaced)
                unplaced.Add(row);
        });
        if (unplaced.Count > 0 || _sorted.Count != present.Length)
            await InsertRowsAsync(unplaced, slicer);

        var search = new SearchQuery(query);
        if (search.IsEmpty)
            return _sorted;
        var matching = new List<TableRow<T>>();
        await slicer.ForEachAsync(_sorted, row =>
        {
            if (search.Matches(row.Text ??= getText(row.Item)))
                matching.Add(row);
        });
        return matching;
    }

    /// <summary>The row of an item that has changed stays the same row: a button in it keeps the focus.</summary>
    private TableRow<T> GetOrCreateRow(T item)
    {
        var key = getKey(item);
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

    // Build a new list, because the table keeps showing the old one until the sort is done.
    private async Task InsertRowsAsync(List<TableRow<T>> unplaced, TimeSlicer slicer)
    {
        var sorted = new List<TableRow<T>>(_sorted.Count + unplaced.Count);
        await slicer.ForEachAsync(_sorted, row =>
        {
            if (row.Round != _round)
                Forget(row);
            else if (row.IsPlaced)
                sorted.Add(row);
        });
        var comparer = Comparer<TableRow<T>>.Create(Compare);
        await slicer.ForEachAsync(unplaced, row =>
        {
            (row.SortedBy, row.IsPlaced) = (_order?.By(row.Item), true);
            var position = sorted.BinarySearch(row, comparer);
            sorted.Insert(position < 0 ? ~position : position, row);
        });
        _sorted = sorted;
    }

    private void Forget(TableRow<T> row)
    {
        _byItem.Remove(row.Item);
        if (_byKey.GetValueOrDefault(row.Key) == row)
            _byKey.Remove(row.Key);
    }

    private int Compare(TableRow<T> a, TableRow<T> b) =>
        Compare(a.SortedBy, b.SortedBy) switch
        {
            0 => Compare(a.Key, b.Key),
            var order => _order!.IsDescending ? -order : order,
        };

    private static int Compare(IComparable? a, IComparable? b)
    {
        if (a is string x && b is string y)
            return string.CompareOrdinal(x, y);
        return a is null
            ? b is null
                ? 0
                : -1
            : a.CompareTo(b);
    }
}

/// <summary>The sort order that the user selected.</summary>
public sealed record TableSortOrder<T>(Func<T, IComparable?> By, bool IsDescending);

/// <summary>A row of a table: the same object as long as the table shows the item, whatever changes in it.</summary>
public sealed class TableRow<T>(T item, IComparable key)
{
    public T Item { get; internal set; } = item;

    internal IComparable Key => key;

    internal IComparable? SortedBy { get; set; }

    /// <summary>The row's search text, or null until it is needed.</summary>
    internal string? Text { get; set; }

    /// <summary>When the list last contained the item.</summary>
    internal int Round { get; set; }

    /// <summary>False for an item that is new or has changed: it may belong elsewhere.</summary>
    internal bool IsPlaced { get; set; }
}
