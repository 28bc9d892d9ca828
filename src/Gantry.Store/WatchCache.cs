namespace Gantry.Store;

/// <summary>
/// The newest change sets, for watchers. A watcher has no buffer, only its current revision: a watcher that is too slow
/// finds that its revision has left the window, and costs nothing until then.
/// </summary>
internal sealed class WatchCache(ClusterRevision floor)
{
    // A client must reconnect within about this many commits: minutes in a busy cluster.
    private const int MaxSets = 8_192;

    // Records that only the window keeps in memory: at 400 bytes each about 40 MB at most.
    private const int MaxChanges = 100_000;

    private const int MaxBatchSize = 256;

    private readonly Lock _lock = new();
    private readonly Queue<ChangeSet> _order = [];
    private readonly Dictionary<long, ChangeSet> _sets = [];
    private ClusterRevision _floor = floor;
    private int _changes;

    public void Add(ChangeSet set)
    {
        lock (_lock)
        {
            _order.Enqueue(set);
            _sets.Add(set.Revision.Number, set);
            _changes += set.Count;
            while (_order.Count > 1 && (_order.Count > MaxSets || _changes > MaxChanges))
                DropOldest();
        }
    }

    /// <summary>The next change sets after a revision, up to the last; only some of them when there are many.</summary>
    /// <exception cref="RevisionCompactedException">The revision is older than the window.</exception>
    public List<ChangeSet> GetChangesAfter(ClusterRevision after, ClusterRevision last)
    {
        lock (_lock)
        {
            if (after.Epoch != _floor.Epoch || after.Number < _floor.Number || after.Number > last.Number)
                throw new RevisionCompactedException(after, _floor);

            var found = new List<ChangeSet>();
            for (var number = after.Number + 1; number <= last.Number && found.Count < MaxBatchSize; number++)
                found.Add(_sets[number]);
            return found;
        }
    }

    private void DropOldest()
    {
        var oldest = _order.Dequeue();
        _sets.Remove(oldest.Revision.Number);
        _changes -= oldest.Count;
        _floor = oldest.Revision;
    }
}
