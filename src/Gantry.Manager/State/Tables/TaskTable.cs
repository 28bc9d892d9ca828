using Gantry.Model.Ids;
using Gantry.Model.Tasks;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// Stores tasks, which are nearly all of the store, in order of creation: tasks of one service are adjacent, and are
/// changed together. The number of a removed task is not reused; when half of the numbers are unused, the table is
/// rebuilt.
/// </summary>
internal sealed class TaskTable : ObjectTable
{
    public static readonly TaskTable Empty = new(new InPlaceEditToken(), new TaskRowNumbers(), default, 0);

    private const int MinUnused = 1_024;

    private readonly InPlaceEditToken _owner;
    private TaskRowNumbers _numbers;
    private PersistentVector<StoredRecord<ServiceTask>> _rows;
    private int _count;

    private TaskTable(
        InPlaceEditToken owner,
        TaskRowNumbers numbers,
        PersistentVector<StoredRecord<ServiceTask>> rows,
        int count
    )
    {
        _owner = owner;
        _numbers = numbers;
        _rows = rows;
        _count = count;
    }

    /// <summary>The rows, ordered by id, as for all kinds of objects.</summary>
    public override IEnumerable<VersionedValue<object>> Rows =>
        GetOrderedRows().Select(r => new VersionedValue<object>(r.Value, r.ModifiedAt));

    /// <inheritdoc cref="Rows"/>
    public IEnumerable<ServiceTask> Values => GetOrderedRows().Select(r => r.Value);

    public ServiceTask? Find(RandomId id) => FindRow(id)?.Value;

    public override VersionedValue<object> Read(in StoredObjectKey key) =>
        FindRow(key.Id) is { } row ? new VersionedValue<object>(row.Value, row.ModifiedAt) : default;

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt, InPlaceEditToken edit) =>
        value is null
            ? Without(key.Id, edit)
            : With(new StoredRecord<ServiceTask>(key.Id, (ServiceTask)value, modifiedAt), edit);

    public TaskTable With(StoredRecord<ServiceTask> row, InPlaceEditToken edit)
    {
        var table = ToEditable(edit);
        if (table._numbers.Count > (2 * table._count) + MinUnused)
            table.Renumber(edit);
        table.Put(row, edit);
        return table;
    }

    public TaskTable Without(RandomId id, InPlaceEditToken edit)
    {
        if (FindRow(id) is null)
            return this;
        var table = ToEditable(edit);
        table._rows = table._rows.With(table._numbers.Find(id), null, edit);
        table._count--;
        return table;
    }

    private StoredRecord<ServiceTask>? FindRow(RandomId id) =>
        _numbers.Find(id) is >= 0 and var number ? _rows[number] : null;

    private IEnumerable<StoredRecord<ServiceTask>> GetOrderedRows() => _rows.GetAll().OrderBy(row => row.Id);

    // Every store starts with the same empty table, but must not share its numbers with other stores.
    private TaskTable ToEditable(InPlaceEditToken edit) =>
        _owner == edit
            ? this
            : new TaskTable(edit, ReferenceEquals(this, Empty) ? new TaskRowNumbers() : _numbers, _rows, _count);

    private void Put(StoredRecord<ServiceTask> row, InPlaceEditToken edit)
    {
        var number = _numbers.FindOrAdd(row.Id);
        _count += _rows[number] is null ? 1 : 0;
        _rows = _rows.With(number, row, edit);
    }

    // Earlier versions keep their numbers.
    private void Renumber(InPlaceEditToken edit)
    {
        var rows = _rows.GetAll();
        (_numbers, _rows, _count) = (new TaskRowNumbers(), default, 0);
        foreach (var row in rows)
            Put(row, edit);
    }
}
