using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>Objects that are identified by id, ordered by id.</summary>
internal sealed class IdTable<T> : ObjectTable
    where T : class
{
    public static readonly IdTable<T> Empty = new(new InPlaceEditToken(), default);

    private readonly InPlaceEditToken _owner;
    private IdTrie<StoredRecord<T>> _rows;

    private IdTable(InPlaceEditToken owner, IdTrie<StoredRecord<T>> rows)
    {
        _owner = owner;
        _rows = rows;
    }

    public override IEnumerable<VersionedValue<object>> Rows =>
        _rows.EnumerateLeaves().Select(r => new VersionedValue<object>(r.Value, r.ModifiedAt));

    public IEnumerable<T> Values => _rows.EnumerateLeaves().Select(r => r.Value);

    public T? Find(RandomId id) => _rows.Find(id)?.Value;

    public override VersionedValue<object> Read(in StoredObjectKey key) =>
        _rows.Find(key.Id) is { } row ? new VersionedValue<object>(row.Value, row.ModifiedAt) : default;

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt, InPlaceEditToken edit) =>
        value is null ? Without(key.Id, edit) : With(new StoredRecord<T>(key.Id, (T)value, modifiedAt), edit);

    public IdTable<T> With(StoredRecord<T> row, InPlaceEditToken edit) => WithRows(_rows.With(row, edit), edit);

    public IdTable<T> Without(RandomId id, InPlaceEditToken edit) => WithRows(_rows.Without(id, edit), edit);

    private IdTable<T> WithRows(IdTrie<StoredRecord<T>> rows, InPlaceEditToken edit)
    {
        if (_owner != edit)
            return new IdTable<T>(edit, rows);

        _rows = rows;
        return this;
    }
}
