using System.Collections.Immutable;

namespace Gantry.Store.Tables;

/// <summary>Objects that are identified by name, in ordinal order.</summary>
internal sealed class NameTable<T>(ImmutableSortedDictionary<string, VersionedValue<object>> rows) : ObjectTable
    where T : class
{
    public static readonly NameTable<T> Empty = new(
        ImmutableSortedDictionary.Create<string, VersionedValue<object>>(StringComparer.Ordinal)
    );

    public override IEnumerable<VersionedValue<object>> Rows => rows.Values;

    public IEnumerable<T> Values => rows.Select(row => (T)row.Value.Value);

    public T? Find(string name) => rows.TryGetValue(name, out var row) ? (T)row.Value : null;

    public IEnumerable<string> FindChangedNames(NameTable<T> before) => before.CompareWith(rows);

    public override VersionedValue<object> Read(in StoredObjectKey key) => rows.GetValueOrDefault(key.Name);

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt) =>
        new NameTable<T>(value is null ? rows.Remove(key.Name) : rows.SetItem(key.Name, new(value, modifiedAt)));

    private IEnumerable<string> CompareWith(ImmutableSortedDictionary<string, VersionedValue<object>> after) =>
        TableComparer.FindChangedKeys(rows, after);
}
