namespace Gantry.Wire;

/// <summary>Turns one version of a list into the next.</summary>
/// <param name="Removed">Indexes in the old list, ascending.</param>
/// <param name="Inserted">Items with their indexes in the new list, ascending.</param>
public sealed record ListDelta<T>(IReadOnlyList<int> Removed, IReadOnlyList<InsertedItem<T>> Inserted)
{
    public IReadOnlyList<T> ApplyTo(IReadOnlyList<T> before)
    {
        var removed = Removed.ToHashSet();
        var items = before.Where((_, index) => !removed.Contains(index)).ToList();
        foreach (var (index, item) in Inserted)
            items.Insert(index, item);
        return items;
    }
}

public sealed record InsertedItem<T>(int Index, T Item);

public static class ListDelta
{
    /// <summary>Finds a delta between any two lists. It is the shortest one if the items that stay keep their order.</summary>
    public static ListDelta<T> Find<T>(IReadOnlyList<T> before, IReadOnlyList<T> after)
    {
        var comparer = EqualityComparer<T>.Default;
        var start = 0;
        var oldEnd = before.Count;
        var newEnd = after.Count;
        while (start < oldEnd && start < newEnd && comparer.Equals(before[start], after[start]))
            start++;
        for (; start < oldEnd && start < newEnd && comparer.Equals(before[oldEnd - 1], after[newEnd - 1]); newEnd--)
            oldEnd--;

        var oldIndexes = Enumerable.Range(start, oldEnd - start).ToLookup(index => before[index]);
        List<int> removed = [];
        List<InsertedItem<T>> inserted = [];
        var next = start;
        for (var index = start; index < newEnd; index++)
        {
            var match = oldIndexes[after[index]].FirstOrDefault(old => old >= next, defaultValue: -1);
            if (match < 0)
            {
                inserted.Add(new InsertedItem<T>(index, after[index]));
                continue;
            }

            removed.AddRange(Enumerable.Range(next, match - next));
            next = match + 1;
        }

        removed.AddRange(Enumerable.Range(next, oldEnd - next));
        return new ListDelta<T>(removed, inserted);
    }
}
