using System.Collections.Immutable;

namespace Gantry.Store.Tables;

/// <summary>
/// Objects of one kind, grouped by one name (their stack) and ordered by a second one within the group.
/// </summary>
internal sealed class NameIndex<TOrder, T>(
    ImmutableSortedDictionary<string, ImmutableSortedDictionary<TOrder, T>> groups
)
    where TOrder : notnull
    where T : class
{
    public static readonly NameIndex<TOrder, T> Empty = new(
        ImmutableSortedDictionary.Create<string, ImmutableSortedDictionary<TOrder, T>>(StringComparer.Ordinal)
    );

    // The default order of strings is culture-specific; names are sorted bytewise.
    private static readonly ImmutableSortedDictionary<TOrder, T> NoMembers =
        typeof(TOrder) == typeof(string)
            ? ImmutableSortedDictionary.Create<TOrder, T>((IComparer<TOrder>)(object)StringComparer.Ordinal)
            : ImmutableSortedDictionary<TOrder, T>.Empty;

    public IEnumerable<T> GetGroup(string group) => groups.TryGetValue(group, out var members) ? members.Values : [];

    public T? Find(string group, TOrder order) =>
        groups.TryGetValue(group, out var members) ? members.GetValueOrDefault(order) : null;

    public IEnumerable<string> FindChangedGroups(NameIndex<TOrder, T> before) => before.CompareWith(groups);

    /// <param name="getGroup">Returns an object's group, or null if it has none.</param>
    public NameIndex<TOrder, T> With(T? old, T? @new, Func<T, string?> getGroup, Func<T, TOrder> getOrder)
    {
        var changed = groups;
        if (old is not null && getGroup(old) is { } left)
        {
            var members = changed[left].Remove(getOrder(old));
            changed = members.IsEmpty ? changed.Remove(left) : changed.SetItem(left, members);
        }

        if (@new is not null && getGroup(@new) is { } joined)
            changed = changed.SetItem(
                joined,
                (changed.GetValueOrDefault(joined) ?? NoMembers).SetItem(getOrder(@new), @new)
            );
        return new NameIndex<TOrder, T>(changed);
    }

    private IEnumerable<string> CompareWith(
        ImmutableSortedDictionary<string, ImmutableSortedDictionary<TOrder, T>> after
    ) => TableComparer.FindChangedKeys(groups, after);
}
