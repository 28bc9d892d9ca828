using System.Threading.Channels;
using Gantry.Manager.State.Tables;
using Gantry.Model.Events;

namespace Gantry.Manager.State;

/// <summary>
/// The queue of commits to the backend, in order. Each transaction is checked as soon as it is added, against the state
/// that the ones before it will leave, so that the next can build on it before it is durable. If one cannot be saved,
/// all later ones fail with it.
/// </summary>
internal sealed class CommitQueue(Snapshot durable)
{
    private readonly Lock _lock = new();
    private readonly Channel<CommitRequest> _requests = Channel.CreateUnbounded<CommitRequest>(new UnboundedChannelOptions { SingleReader = true });
    private Snapshot _ahead = durable;
    private Task _aheadSaved = Task.CompletedTask;

    /// <summary>The newest state including everything that was accepted, durable or not.</summary>
    public Snapshot Ahead => Volatile.Read(ref _ahead);

    /// <summary>Returns <see cref="Ahead"/>, and a task that completes when it is durable, or fails if it never will be.</summary>
    public (Snapshot State, Task Saved) GetAhead()
    {
        lock (_lock)
            return (_ahead, _aheadSaved);
    }

    /// <summary>Like <see cref="Add"/>, for a transaction on the state of <see cref="GetAhead"/>.</summary>
    /// <returns>Null if that state was not saved.</returns>
    public CommitRequest? TryAdd(Transaction tx, Task baseSaved)
    {
        lock (_lock)
            return baseSaved.IsFaulted ? null : Add(tx);
    }

    /// <exception cref="ObjectDisposedException">The queue is closed.</exception>
    public CommitRequest Add(Transaction tx)
    {
        lock (_lock)
        {
            var request = new CommitRequest(tx, _ahead);
            if (!_requests.Writer.TryWrite(request))
                throw new ObjectDisposedException(nameof(StateStore), "The store is closing; the change was not saved.");
            Volatile.Write(ref _ahead, request.Ahead);
            if (request.Conflict is null)
                _aheadSaved = request.Answer;
            return request;
        }
    }

    /// <returns>False when the queue is closed and empty.</returns>
    public ValueTask<bool> WaitAsync() => _requests.Reader.WaitToReadAsync();

    /// <summary>Takes as many commits as the backend accepts at once.</summary>
    public CommitGroup Take(Snapshot durable, CommitSizeLimits limits)
    {
        var group = new CommitGroup(durable, limits);
        while (_requests.Reader.TryPeek(out var next) && group.Takes(next.Transaction) && _requests.Reader.TryRead(out var request))
            group.Add(request);
        return group;
    }

    /// <summary>
    /// The backend could not save the group: it and everything accepted after it fail, and the queue restarts from the
    /// durable state.
    /// </summary>
    public void Fail(CommitGroup group, Exception reason, Snapshot durable)
    {
        lock (_lock)
        {
            Volatile.Write(ref _ahead, durable);
            _aheadSaved = Task.CompletedTask;
            group.Fail(reason);
            while (_requests.Reader.TryRead(out var behind))
                behind.Fail(reason);
        }
    }

    public void Close() => _requests.Writer.TryComplete();
}

/// <summary>A transaction that was checked against everything accepted before it, and the task that returns its result.</summary>
internal sealed class CommitRequest
{
    // Continuations must not run on the loop: it owns the state, and callers may take their time.
    private readonly TaskCompletionSource<Snapshot> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="ahead">The state including everything that was accepted before.</param>
    public CommitRequest(Transaction transaction, Snapshot ahead)
    {
        Transaction = transaction;
        Conflict = FindConflict(transaction, ahead);
        Ahead = Conflict is not null ? ahead
            : ReferenceEquals(transaction.Base, ahead) ? transaction.State
            : Rebased(transaction, ahead);
    }

    public Transaction Transaction { get; }

    /// <summary>Why it was refused; null when it was accepted.</summary>
    public StoreConflictException? Conflict { get; }

    /// <summary>The state after this commit.</summary>
    public Snapshot Ahead { get; }

    public Task<Snapshot> Answer => _answer.Task;

    /// <summary>Reports the result: everything up to this commit is durable.</summary>
    public void Settle()
    {
        if (Conflict is null)
            _answer.SetResult(Ahead);
        else
            _answer.SetException(Conflict);
    }

    /// <summary>
    /// Reports that the commit was not saved. Refused commits fail the same way, because the commit that they
    /// conflicted with was not saved either.
    /// </summary>
    public void Fail(Exception reason) => _answer.SetException(reason);

    private static StoreConflictException? FindConflict(Transaction tx, Snapshot ahead)
    {
        if (ReferenceEquals(tx.Base, ahead))
            return null;

        foreach (var write in tx.Writes)
        {
            if (ahead.Read(write.Key).ModifiedAt != write.Guard)
                return Changed(write.Key);
            if (HolderOfClaims(ahead, write) is { } holder && holder != HolderOfClaims(tx.Base, write))
                return new StoreConflictException(write.Key, $"Conflict: {holder.Key} already uses {holder.Claim}, which {write.Key} needs too.");
        }

        foreach (var key in tx.Expectations)
        {
            if (ahead.Read(key).ModifiedAt != tx.Base.Read(key).ModifiedAt)
                return Changed(key);
        }

        return null;

        StoreConflictException Changed(StoredObjectKey key) =>
            new(key, $"The {key} was changed by someone else after revision {tx.Base.Revision}.");
    }

    // Unique claims need not be keys: two objects that claim the same thing concurrently must conflict too.
    private static ResourceClaimHolder? HolderOfClaims(Snapshot snapshot, StoreWrite write) =>
        snapshot.Tables.Claims.FindOther(write.Key, ObjectTypeRegistry.Of(write.Key.Kind).ClaimsOf(write.Value));

    private static Snapshot Rebased(Transaction tx, Snapshot ahead)
    {
        var revision = ahead.Revision.Next;
        var draft = new StateTablesBuilder(ahead.Tables);
        foreach (var write in tx.Writes)
            draft.Set(write.Key, draft.Read(write.Key).Value, write.Value, revision.Number);
        return new Snapshot(revision, draft.Freeze());
    }
}

/// <summary>
/// Transactions that become durable together, each with its own revision. No caller gets a result before the backend
/// has saved the group: otherwise a caller that conflicted with a commit of this group would read the old state again,
/// and conflict again.
/// </summary>
/// <param name="durable">The store's state before the group.</param>
internal sealed class CommitGroup(Snapshot durable, CommitSizeLimits limits)
{
    private readonly List<CommitRequest> _accepted = [];
    private readonly List<CommitRequest> _refused = [];
    private int _operations;
    private long _bytes;

    public Snapshot Newest => IsEmpty ? durable : _accepted[^1].Ahead;

    /// <summary>Whether there is nothing to write.</summary>
    public bool IsEmpty => _accepted.Count == 0;

    public bool Takes(Transaction tx) =>
        IsEmpty || (_operations + tx.Operations <= limits.Operations && !(_bytes + tx.Bytes > limits.Bytes));

    public void Add(CommitRequest request)
    {
        if (request.Conflict is not null)
        {
            _refused.Add(request);
            return;
        }

        _accepted.Add(request);
        _operations += request.Transaction.Operations;
        _bytes += request.Transaction.Bytes;
    }

    public WriteBatch ToBatch() => new(durable.Revision, Newest, Writes(), Events());

    public List<ChangeSet> ToChangeSets() => [.. _accepted.Select(a => ChangeSet.Of(a.Ahead.Revision, a.Transaction))];

    public void Settle()
    {
        foreach (var request in _accepted.Concat(_refused))
            request.Settle();
    }

    public void Fail(Exception reason)
    {
        foreach (var request in _accepted.Concat(_refused))
            request.Fail(reason);
    }

    private List<VersionedWrite> Writes()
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
            else if (positions[next.Write.Key] is var at)
                writes[at] = next with { Write = next.Write with { Old = writes[at].Write.Old, Guard = writes[at].Write.Guard } };
        }
    }

    private List<EventBatch> Events() =>
    [
        .. from accepted in _accepted
           where accepted.Transaction.Events.Count > 0
           select new EventBatch(accepted.Ahead.Revision.Number, accepted.Transaction.Events),
    ];
}
