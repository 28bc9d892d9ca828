using Gantry.Store.Tables;

namespace Gantry.Store;

/// <summary>
/// A transaction that was checked against everything accepted before it, and the task that returns its result.
/// </summary>
internal sealed class CommitRequest
{
    // Continuations must not run on the loop: it owns the state, and callers may take their time.
    private readonly TaskCompletionSource<Snapshot> _answer = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <param name="pendingState">The state including everything that was accepted before.</param>
    public CommitRequest(Transaction transaction, Snapshot pendingState)
    {
        Transaction = transaction;
        Conflict = FindConflict(transaction, pendingState);
        Ahead =
            Conflict is not null ? pendingState
            : ReferenceEquals(transaction.Base, pendingState) ? transaction.State
            : Rebase(transaction, pendingState);
    }

    public Transaction Transaction { get; }

    /// <summary>Why the commit was refused; null when it was accepted.</summary>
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

    private static StoreConflictException? FindConflict(Transaction tx, Snapshot pendingState)
    {
        if (ReferenceEquals(tx.Base, pendingState))
            return null;

        foreach (var write in tx.Writes)
        {
            if (pendingState.Read(write.Key).ModifiedAt != write.Guard)
                return CreateConflictError(write.Key);
            if (FindClaimHolder(pendingState, write) is { } holder && holder != FindClaimHolder(tx.Base, write))
                return new StoreConflictException(
                    write.Key,
                    $"Conflict: {holder.Key} already uses {holder.Claim}, which {write.Key} needs too."
                );
        }

        foreach (var key in tx.Expectations)
        {
            if (pendingState.Read(key).ModifiedAt != tx.Base.Read(key).ModifiedAt)
                return CreateConflictError(key);
        }

        return null;

        StoreConflictException CreateConflictError(StoredObjectKey key) =>
            new(key, $"The {key} was changed by someone else after revision {tx.Base.Revision}.");
    }

    // Unique claims need not be keys: two objects that claim the same thing concurrently must conflict too.
    private static ResourceClaimHolder? FindClaimHolder(Snapshot snapshot, StoreWrite write) =>
        snapshot.Tables.Claims.FindOther(
            write.Key,
            ObjectTypeRegistry.GetDescriptor(write.Key.Kind).GetClaims(write.Value)
        );

    private static Snapshot Rebase(Transaction tx, Snapshot pendingState)
    {
        var revision = pendingState.Revision.Next;
        var tables = pendingState.Tables;
        foreach (var write in tx.Writes)
            tables = tables.With(write.Key, write.Value, revision.Number);
        return new Snapshot(revision, tables);
    }
}
