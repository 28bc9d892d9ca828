using System.Diagnostics;
using Gantry.Manager.State.Tables;
using Gantry.Model.Events;

namespace Gantry.Manager.State;

/// <summary>The changes of one commit.</summary>
/// <param name="replaced">Objects before and after, in the order in which the transaction first wrote them.</param>
internal sealed class ChangeSet(ClusterRevision revision, IReadOnlyList<(object? Old, object? New)> replaced, IReadOnlyList<ClusterEvent> events)
{
    public ClusterRevision Revision => revision;

    public int Count => replaced.Count;

    /// <summary>Created on demand: most commits leave the change window without being read.</summary>
    public IEnumerable<ObjectChange> Changes => replaced.Select(r => ObjectChange.For(r.Old, r.New));

    public IReadOnlyList<ClusterEvent> Events => events;

    public static ChangeSet Of(ClusterRevision revision, Transaction tx)
    {
        var replaced = new List<(object? Old, object? New)>(tx.Writes.Count);
        foreach (var write in tx.Writes)
        {
            if (write.Old is not null || write.Value is not null)
                replaced.Add((write.Old, write.Value));
        }

        return new ChangeSet(revision, replaced, tx.Events);
    }
}

/// <summary>One object before and after a commit. Match it as <c>Change.Of&lt;ServiceTask&gt; { New: { } task }</c>.</summary>
internal abstract record ObjectChange
{
    private ObjectChange(StoredObjectKey key) => Key = key;

    public StoredObjectKey Key { get; }

    public StoredObjectKind Kind => Key.Kind;

    /// <param name="old">Null when it was created.</param>
    /// <param name="new">Null when it was removed.</param>
    internal static ObjectChange For(object? old, object? @new) =>
        ObjectTypeRegistry.Of(@new ?? old ?? throw new UnreachableException("A change has neither an old nor a new object.")).ChangeOf(old, @new);

    /// <param name="Old">Null when it was created.</param>
    /// <param name="New">Null when it was removed.</param>
    internal sealed record Of<T>(StoredObjectKey Key, T? Old, T? New) : ObjectChange(Key)
        where T : class
    {
        /// <summary>The latest known version: the new one, or the one that was removed.</summary>
        public T Latest => New ?? Old ?? throw new UnreachableException($"The change of {Key} has neither an old nor a new object.");
    }
}

/// <summary>
/// The newest change sets, for watchers. A watcher has no buffer, only its current revision: a watcher that is too slow
/// finds that its revision has left the window, and costs nothing until then.
/// </summary>
internal sealed class WatchCache(ClusterRevision floor)
{
    // A client must reconnect within about this many commits: minutes in a busy cluster.
    private const int MostSets = 8_192;

    // Records that only the window keeps in memory: at 400 bytes each about 40 MB at most.
    private const int MostChanges = 100_000;

    private const int MostAtOnce = 256;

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
            while (_order.Count > 1 && (_order.Count > MostSets || _changes > MostChanges))
                DropOldest();
        }
    }

    /// <summary>The next change sets after a revision, up to the last; only some of them when there are many.</summary>
    /// <exception cref="RevisionCompactedException">The revision is older than the window.</exception>
    public List<ChangeSet> After(ClusterRevision after, ClusterRevision last)
    {
        lock (_lock)
        {
            if (after.Epoch != _floor.Epoch || after.Number < _floor.Number || after.Number > last.Number)
                throw new RevisionCompactedException(after, _floor);

            var found = new List<ChangeSet>();
            for (var number = after.Number + 1; number <= last.Number && found.Count < MostAtOnce; number++)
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
