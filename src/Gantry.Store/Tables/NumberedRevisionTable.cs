using System.Collections.Immutable;

namespace Gantry.Store.Tables;

/// <summary>Numbered revisions, grouped by the object that they belong to and ordered by number.</summary>
/// <param name="getOwner">Returns the part of a key that identifies the owner.</param>
internal sealed class NumberedRevisionTable<TOwner, T>(
    Func<StoredObjectKey, TOwner> getOwner,
    ImmutableSortedDictionary<TOwner, ImmutableSortedDictionary<int, VersionedValue<T>>> owners
) : ObjectTable
    where TOwner : notnull
    where T : class
{
    public override IEnumerable<VersionedValue<object>> Rows =>
        owners.SelectMany(o => o.Value.Select(r => new VersionedValue<object>(r.Value.Value, r.Value.ModifiedAt)));

    public T? Find(TOwner owner, int number) => GetRow(owner, number).Value;

    public IEnumerable<T> GetByOwner(TOwner owner) =>
        owners.TryGetValue(owner, out var rows) ? rows.Select(r => r.Value.Value) : [];

    public IEnumerable<TOwner> FindChangedOwners(NumberedRevisionTable<TOwner, T> before) => before.CompareWith(owners);

    public override VersionedValue<object> Read(in StoredObjectKey key)
    {
        var row = GetRow(getOwner(key), key.Number);
        return new VersionedValue<object>(row.Value, row.ModifiedAt);
    }

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt)
    {
        var owner = getOwner(key);
        var rows = owners.GetValueOrDefault(owner) ?? ImmutableSortedDictionary<int, VersionedValue<T>>.Empty;
        rows = value is null
            ? rows.Remove(key.Number)
            : rows.SetItem(key.Number, new VersionedValue<T>((T)value, modifiedAt));
        return new NumberedRevisionTable<TOwner, T>(
            getOwner,
            rows.IsEmpty ? owners.Remove(owner) : owners.SetItem(owner, rows)
        );
    }

    private IEnumerable<TOwner> CompareWith(
        ImmutableSortedDictionary<TOwner, ImmutableSortedDictionary<int, VersionedValue<T>>> after
    ) => TableComparer.FindChangedKeys(owners, after);

    private VersionedValue<T> GetRow(TOwner owner, int number) =>
        owners.TryGetValue(owner, out var rows) ? rows.GetValueOrDefault(number) : default;
}
