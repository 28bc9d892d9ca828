using Gantry.Model.Events;

namespace Gantry.Store;

/// <summary>
/// Transactions that become durable together, each with its own revision. No caller gets a result before the backend
/// has saved the group: otherwise a caller that conflicted with a commit of this group would read the old state again,
/// and conflict again.
/// </summary>
/// <param name="durable">The store's state before the group.</param>
internal sealed class CommitGroup(Snapshot durable, CommitSizeLimits limits)
{
    private readonly List<CommitRequest> _accepted = [];
    private readonly List<CommitRequest> _rejected = [];
    private int _operations;
    private long _bytes;

    public Snapshot Newest => IsEmpty ? durable : _accepted[^1].Ahead;

    /// <summary>Whether there is nothing to write.</summary>
    public bool IsEmpty => _accepted.Count == 0;

    public bool CanAccept(Transaction tx) =>
        IsEmpty || (_operations + tx.Operations <= limits.Operations && !(_bytes + tx.Bytes > limits.Bytes));

    public void Add(CommitRequest request)
    {
        if (request.Conflict is not null)
        {
            _rejected.Add(request);
            return;
        }

        _accepted.Add(request);
        _operations += request.Transaction.Operations;
        _bytes += request.Transaction.Bytes;
    }

    public WriteBatch ToBatch() => new(durable.Revision, Newest, CollectWrites(), CollectEvents());

    public List<ChangeSet> ToChangeSets() =>
        [.. _accepted.Select(a => ChangeSet.FromTransaction(a.Ahead.Revision, a.Transaction))];

    public void Complete()
    {
        foreach (var request in _accepted.Concat(_rejected))
            request.Complete();
    }

    public void Fail(Exception reason)
    {
        foreach (var request in _accepted.Concat(_rejected))
            request.Fail(reason);
    }

    private List<VersionedWrite> CollectWrites()
    {
        var writes = new List<VersionedWrite>(_operations);
        var positions = _accepted.Count > 1 ? new Dictionary<StoredObjectKey, int>(_operations) : null;
        foreach (var request in _accepted)
        {
            foreach (var write in request.Transaction.Writes)
                Add(new VersionedWrite(write, request.Ahead.Revision.Number));
        }

        return writes;

        void Add(VersionedWrite next)
        {
            if (positions is null || positions.TryAdd(next.Write.Key, writes.Count))
                writes.Add(next);
            else if (positions[next.Write.Key] is var index)
                writes[index] = next with
                {
                    Write = next.Write with { Old = writes[index].Write.Old, Guard = writes[index].Write.Guard },
                };
        }
    }

    private List<EventBatch> CollectEvents() =>
        [
            .. from accepted in _accepted
            where accepted.Transaction.Events.Count > 0
            select new EventBatch(accepted.Ahead.Revision.Number, accepted.Transaction.Events),
        ];
}
