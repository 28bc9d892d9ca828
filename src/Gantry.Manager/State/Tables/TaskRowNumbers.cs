using Gantry.Model.Ids;

namespace Gantry.Manager.State.Tables;

/// <summary>
/// Maps task ids to their numbers in <see cref="TaskTable"/>, for all versions of the table at once: an id keeps its
/// number, and each version knows whether the task exists. Reads need no lock while others add.
/// </summary>
internal sealed class TaskRowNumbers
{
    private const int IdsInChunk = 1_024;

    private readonly Lock _addLock = new();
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
            if (number < 0 || GetId(number) == id)
                return number;
        }
    }

    public int FindOrAdd(RandomId id)
    {
        if (Find(id) is >= 0 and var known)
            return known;
        lock (_addLock)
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
                Volatile.Write(ref _slots, Grow());
            else
                Insert(_slots, number);
            return number;
        }
    }

    private RandomId GetId(int number) => Volatile.Read(ref _ids)[number / IdsInChunk][number % IdsInChunk];

    private int[] Grow()
    {
        var slots = new int[_slots.Length * 2];
        for (var number = 0; number < _count; number++)
            Insert(slots, number);
        return slots;
    }

    private void Insert(int[] slots, int number)
    {
        var slot = GetId(number).GetHashCode() & (slots.Length - 1);
        while (slots[slot] > 0)
            slot = (slot + 1) & (slots.Length - 1);
        Volatile.Write(ref slots[slot], number + 1);
    }
}
