namespace Gantry.Store;

/// <summary>The writes of one transaction, in order and by key.</summary>
/// <remarks>
/// A dictionary of 4,096 keys is an array of 400 KB, and every array over 85 KB triggers full garbage collections
/// sooner: under a scheduler that fills one transaction after the other they took half the time. The arrays here are at
/// most 32 KB.
/// </remarks>
internal sealed class WriteSet
{
    private readonly List<StoreWrite> _writes = [];
    private int[] _slots = new int[16];

    public IReadOnlyList<StoreWrite> All => _writes;

    public int Count => _writes.Count;

    /// <param name="slot">Where <see cref="Put"/> stores a write of this key; valid until another write is put.</param>
    public StoreWrite? Find(in StoredObjectKey key, out int slot)
    {
        slot = FindSlot(key);
        return _slots[slot] is var taken and > 0 ? _writes[taken - 1] : null;
    }

    /// <summary>Stores a write, replacing an earlier one of the same key.</summary>
    /// <param name="slot">The value returned by <see cref="Find"/>.</param>
    public void Put(int slot, StoreWrite write)
    {
        if (_slots[slot] > 0)
        {
            _writes[_slots[slot] - 1] = write;
            return;
        }

        _writes.Add(write);
        _slots[slot] = _writes.Count;
        if (_writes.Count * 2 > _slots.Length)
            Grow();
    }

    /// <summary>The slot of the key, or the free slot where it belongs.</summary>
    private int FindSlot(in StoredObjectKey key)
    {
        var slot = key.GetHashCode() & (_slots.Length - 1);
        while (_slots[slot] > 0 && _writes[_slots[slot] - 1].Key != key)
            slot = (slot + 1) & (_slots.Length - 1);
        return slot;
    }

    private void Grow()
    {
        _slots = new int[_slots.Length * 2];
        for (var i = 0; i < _writes.Count; i++)
            _slots[FindSlot(_writes[i].Key)] = i + 1;
    }
}
