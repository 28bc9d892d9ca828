using Gantry.Manager.State.Tables;

namespace Gantry.Manager.State;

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
            : Rebase(transaction, ahead);
    }

    public Transaction Transaction { get; }

    /// <summary>Why it was refused; null when it was accepted.</summary>
    public StoreConflictException? Conflict { get; }

    /// <summary>The state after this commit.</summary>
    public Snapshot Ahead { get; }

    public Task<Snapshot> Answer => _answer.Task;

    /// <summary>Reports the result: everything up to this commit is durable.</summary>
    public void Complete()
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
                return CreateConflictError(write.Key);
            if (FindClaimHolder(ahead, write) is { } holder && holder != FindClaimHolder(tx.Base, write))
                return new StoreConflictException(write.Key, $"Conflict: {holder.Key} already uses {holder.Claim}, which {write.Key} needs too.");
        }

        foreach (var key in tx.Expectations)
        {
            if (ahead.Read(key).ModifiedAt != tx.Base.Read(key).ModifiedAt)
                return CreateConflictError(key);
        }

        return null;

        StoreConflictException CreateConflictError(StoredObjectKey key) =>
            new(key, $"The {key} was changed by someone else after revision {tx.Base.Revision}.");
    }

    // Unique claims need not be keys: two objects that claim the same thing concurrently must conflict too.
    private static ResourceClaimHolder? FindClaimHolder(Snapshot snapshot, StoreWrite write) =>
        snapshot.Tables.Claims.FindOther(write.Key, ObjectTypeRegistry.GetDescriptor(write.Key.Kind).GetClaims(write.Value));

    private static Snapshot Rebase(Transaction tx, Snapshot ahead)
    {
        var revision = ahead.Revision.Next;
        var draft = new StateTablesBuilder(ahead.Tables);
        foreach (var write in tx.Writes)
            draft.Set(write.Key, draft.Read(write.Key).Value, write.Value, revision.Number);
        return new Snapshot(revision, draft.Freeze());
    }
}
