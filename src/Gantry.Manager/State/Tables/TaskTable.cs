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

    private const int LeastUnused = 1_024;

    private readonly InPlaceEditToken _owner;
    private TaskRowNumbers _numbers;
    private PersistentVector<StoredRecord<ServiceTask>> _rows;
    private int _count;

    private TaskTable(InPlaceEditToken owner, TaskRowNumbers numbers, PersistentVector<StoredRecord<ServiceTask>> rows, int count)
    {
        _owner = owner;
        _numbers = numbers;
        _rows = rows;
        _count = count;
    }

    /// <summary>Ordered by id, as for all kinds of objects.</summary>
    public override IEnumerable<VersionedValue<object>> Rows => Ordered().Select(r => new VersionedValue<object>(r.Value, r.ModifiedAt));

    /// <inheritdoc cref="Rows"/>
    public IEnumerable<ServiceTask> Values => Ordered().Select(r => r.Value);

    public ServiceTask? Find(RandomId id) => RowOf(id)?.Value;

    public override VersionedValue<object> Read(in StoredObjectKey key) => RowOf(key.Id) is { } row ? new VersionedValue<object>(row.Value, row.ModifiedAt) : default;

    public override ObjectTable With(in StoredObjectKey key, object? value, long modifiedAt, InPlaceEditToken edit) =>
        value is null ? Without(key.Id, edit) : With(new StoredRecord<ServiceTask>(key.Id, (ServiceTask)value, modifiedAt), edit);

    public TaskTable With(StoredRecord<ServiceTask> row, InPlaceEditToken edit)
    {
        var table = OwnedBy(edit);
        if (table._numbers.Count > (2 * table._count) + LeastUnused)
            table.Renumber(edit);
        table.Put(row, edit);
        return table;
    }

    public TaskTable Without(RandomId id, InPlaceEditToken edit)
    {
        if (RowOf(id) is null)
            return this;
        var table = OwnedBy(edit);
        table._rows = table._rows.With(table._numbers.Find(id), null, edit);
        table._count--;
        return table;
    }

    private StoredRecord<ServiceTask>? RowOf(RandomId id) => _numbers.Find(id) is >= 0 and var number ? _rows[number] : null;

    private IEnumerable<StoredRecord<ServiceTask>> Ordered() => _rows.All().OrderBy(row => row.Id);

    // Every store starts with the same empty table, but must not share its numbers with other stores.
    private TaskTable OwnedBy(InPlaceEditToken edit) => _owner == edit ? this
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
        var rows = _rows.All();
        (_numbers, _rows, _count) = (new TaskRowNumbers(), default, 0);
        foreach (var row in rows)
            Put(row, edit);
    }
}

/// <summary>
/// Maps task ids to their numbers in <see cref="TaskTable"/>, for all versions of the table at once: an id keeps its
/// number, and each version knows whether the task exists. Reads need no lock while others add.
/// </summary>
internal sealed class TaskRowNumbers
{
    private const int IdsInChunk = 1_024;

    private readonly Lock _adding = new();
    private RandomId[][] _ids = [new RandomId[IdsInChunk]];

    // Hash table of number + 1; 0 means empty. At most half full.
    private int[] _slots = new int[64];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    /// <returns>-1 for an id that was never added.</returns>
    public int Find(RandomId id)
    {
        var slots = Volatile.Read(ref _slots);
        for (var slot = id.GetHashCode() & (slots.Length - 1); ; slot = (slot + 1) & (slots.Length - 1))
        {
            var number = Volatile.Read(ref slots[slot]) - 1;
            if (number < 0 || IdOf(number) == id)
                return number;
        }
    }

    public int FindOrAdd(RandomId id)
    {
        if (Find(id) is >= 0 and var known)
            return known;
        lock (_adding)
        {
            if (Find(id) is >= 0 and var added)
                return added;
            var number = _count;
            if (number == _ids.Length * IdsInChunk)
                Volatile.Write(ref _ids, [.. _ids, new RandomId[IdsInChunk]]);
            _ids[number / IdsInChunk][number % IdsInChunk] = id;
            Volatile.Write(ref _count, number + 1);

            // Last, so that a reader that finds the number also finds everything that belongs to it.
            if ((number + 1) * 2 > _slots.Length)
                Volatile.Write(ref _slots, Larger());
            else
                Take(_slots, number);
            return number;
        }
    }

    private RandomId IdOf(int number) => Volatile.Read(ref _ids)[number / IdsInChunk][number % IdsInChunk];

    private int[] Larger()
    {
        var slots = new int[_slots.Length * 2];
        for (var number = 0; number < _count; number++)
            Take(slots, number);
        return slots;
    }

    private void Take(int[] slots, int number)
    {
        var slot = IdOf(number).GetHashCode() & (slots.Length - 1);
        while (slots[slot] > 0)
            slot = (slot + 1) & (slots.Length - 1);
        Volatile.Write(ref slots[slot], number + 1);
    }
}
