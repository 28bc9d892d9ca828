using Gantry.Model.Events;

namespace Gantry.Store;

/// <summary>Persists the cluster's state. Called by one <see cref="StateStore"/>, one commit at a time.</summary>
internal interface IStateBackend : IAsyncDisposable
{
    CommitSizeLimits Limits { get; }

    /// <exception cref="StoreOpenException">
    /// The store is damaged, newer, foreign or in use; nothing was changed.
    /// </exception>
    Task<StoredState> LoadAsync(CancellationToken ct);

    /// <summary>Saves all of the batch or nothing; durable when the task completes.</summary>
    /// <exception cref="StoreUnavailableException">
    /// Nothing was saved, unless the reason is <see cref="StoreFailureReason.Unknown"/>. In that case,
    /// <see cref="ResolveCommitAsync"/> must succeed before the next commit.
    /// </exception>
    Task CommitAsync(WriteBatch batch);

    /// <summary>Decides a commit whose outcome was unknown. Only a backend across a network has such commits.</summary>
    /// <returns>True if the commit was saved; false if it never will be.</returns>
    /// <exception cref="StoreUnavailableException">The outcome is still unknown.</exception>
    Task<bool> ResolveCommitAsync() => Task.FromResult(false);

    /// <summary>
    /// Reads whole batches, oldest first; at least as many events as the query's limit, if there are that many.
    /// </summary>
    Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct);

    /// <summary>Reads batches as they are stored, oldest first, without checking them.</summary>
    /// <param name="after">Revision number before the first batch.</param>
    /// <param name="until">Revision number of the last batch.</param>
    /// <param name="limit">Maximum number of batches.</param>
    Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(long after, long until, int limit, CancellationToken ct);

    /// <summary>Deletes the batches up to a revision number. Idempotent.</summary>
    Task RemoveEventsAsync(long until, CancellationToken ct);
}

/// <summary>An event with the revision of its commit.</summary>
/// <param name="Revision">The revision of the commit that it describes.</param>
internal sealed record StoredEvent(ClusterRevision Revision, ClusterEvent Event);
