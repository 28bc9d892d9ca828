using System.Collections.Immutable;
using Gantry.Model.Ids;

namespace Gantry.Store.Tables;

/// <summary>Objects that are identified by id, ordered by id.</summary>
internal sealed class IdTable<T>(ImmutableSortedDictionary<RandomId, VersionedValue<object>> rows) : ObjectTable
    where T : class
{
    public static readonly IdTable<T> Empty = new(ImmutableSortedDictionary<RandomId, VersionedValue<object>>.Empty);

    public override IEnumerable<VersionedValue<object>> Rows => rows.Values;

    public IEnumerable<T> Values => rows.Select(row => (T)row.Value.Value);

    public T? Find(RandomId id) => rows.TryGetValue(id, out var row) ? (T)row.Value : null;

    public override VersionedValue<object> Read(in StoredObjectKey key) => rows.GetValueOrDefault(key.Id);

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt) =>
        new IdTable<T>(value is null ? rows.Remove(key.Id) : rows.SetItem(key.Id, new(value, modifiedAt)));
}
