using System.Collections.Immutable;

namespace Gantry.Store.Tables;

/// <summary>Compares two versions of a table. Unchanged rows are the same objects, so this reads none of their fields.</summary>
internal static class TableComparer
{
    /// <summary>Returns the keys that were added, removed or given another value.</summary>
    public static IEnumerable<TKey> FindChangedKeys<TKey, TValue>(
        ImmutableSortedDictionary<TKey, TValue> before,
        ImmutableSortedDictionary<TKey, TValue> after
    )
        where TKey : notnull
    {
        if (ReferenceEquals(before, after))
            yield break;

        var old = before.GetEnumerator();
        var hasOld = old.MoveNext();
        foreach (var (key, value) in after)
        {
            for (; hasOld && after.KeyComparer.Compare(old.Current.Key, key) < 0; hasOld = old.MoveNext())
                yield return old.Current.Key;

            var existed = hasOld && after.KeyComparer.Compare(old.Current.Key, key) == 0;
            if (!existed || !after.ValueComparer.Equals(old.Current.Value, value))
                yield return key;
            if (existed)
                hasOld = old.MoveNext();
        }

        for (; hasOld; hasOld = old.MoveNext())
            yield return old.Current.Key;
    }

    /// <inheritdoc cref="FindChangedKeys{TKey, TValue}(ImmutableSortedDictionary{TKey, TValue}, ImmutableSortedDictionary{TKey, TValue})"/>
    public static HashSet<TKey> FindChangedKeys<TKey>(
        ImmutableDictionary<TKey, TaskGroup> before,
        ImmutableDictionary<TKey, TaskGroup> after
    )
        where TKey : notnull
    {
        HashSet<TKey> changed = [];
        if (ReferenceEquals(before, after))
            return changed;

        var kept = 0;
        foreach (var (key, group) in after)
        {
            if (before.TryGetValue(key, out var old))
                kept++;
            if (!ReferenceEquals(old, group))
                changed.Add(key);
        }

        if (kept < before.Count)
            changed.UnionWith(before.Keys.Where(key => !after.ContainsKey(key)));
        return changed;
    }
}
