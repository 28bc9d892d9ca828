using Gantry.Model.Events;

namespace Gantry.Manager.State;

/// <summary>Persists the cluster's state. Called by one <see cref="StateStore"/>, one commit at a time.</summary>
/// <remarks>The interface also fits etcd: bounded commits, a guard on every object, no reads within a commit.</remarks>
internal interface IStateBackend : IAsyncDisposable
{
    CommitSizeLimits Limits { get; }

    /// <exception cref="StoreOpenException">Damaged, newer, foreign or in use; nothing was changed.</exception>
    Task<StoredState> LoadAsync(CancellationToken ct);

    /// <summary>Saves all of the batch or nothing; durable when the task completes.</summary>
    /// <exception cref="StoreUnavailableException">Nothing was saved.</exception>
    Task CommitAsync(WriteBatch batch);

    /// <summary>Reads whole batches, oldest first; at least as many events as the query's limit, if there are that many.</summary>
    Task<IReadOnlyList<EventBatch>> ReadEventsAsync(EventQuery query, CancellationToken ct);

    /// <summary>Reads batches as they are stored, oldest first, without checking them.</summary>
    /// <param name="after">Revision number before the first batch.</param>
    /// <param name="until">Revision number of the last batch.</param>
    /// <param name="limit">Maximum number of batches.</param>
    Task<IReadOnlyList<EventBatchRow>> ReadEventRowsAsync(long after, long until, int limit, CancellationToken ct);

    /// <summary>Deletes the batches up to a revision number. Idempotent.</summary>
    Task RemoveEventsAsync(long until, CancellationToken ct);
}

/// <summary>The maximum size of one commit.</summary>
/// <param name="Operations">Writes, expectations, and one for the events.</param>
/// <param name="Bytes">Size of all encoded records. Null for a backend that stores objects without encoding them.</param>
internal sealed record CommitSizeLimits(int Operations, long? Bytes);

/// <summary>What a backend saves atomically: one or more commits, with each key at most once.</summary>
/// <param name="Previous">The revision that the store must be at: a backend refuses the batch if somebody else has written since.</param>
/// <param name="After">The resulting state, for a backend that stores objects directly.</param>
/// <param name="Events">One batch per commit that has events.</param>
internal sealed record WriteBatch(ClusterRevision Previous, Snapshot After, IReadOnlyList<VersionedWrite> Writes, IReadOnlyList<EventBatch> Events);

/// <param name="ModifiedAt">The revision number that the object gets.</param>
internal readonly record struct VersionedWrite(StoreWrite Write, long ModifiedAt);

/// <summary>The events of one commit as stored by a backend.</summary>
/// <param name="At">Time of the newest event.</param>
/// <param name="Count">The number of events.</param>
/// <param name="Value">An <see cref="EventBatch"/> as JSON.</param>
internal sealed record EventBatchRow(long Revision, DateTimeOffset At, int Count, byte[] Value);

/// <summary>One object as stored by a backend.</summary>
internal sealed record StoredObject(StoredObjectKind Kind, long ModifiedAt, byte[] Bytes);

/// <summary>Everything but the events. For a new store: <see cref="ClusterRevision.First"/> and no objects.</summary>
internal sealed record StoredState(ClusterRevision Revision, IReadOnlyList<StoredObject> Objects);

/// <summary>
/// Selects which events to read, oldest first. <see cref="Limit"/> counts from the oldest event, or from the newest
/// with <see cref="Newest"/>.
/// </summary>
/// <param name="After">Events of later revisions only.</param>
internal sealed record EventQuery(ClusterRevision After, int Limit)
{
    public DateTimeOffset? Since { get; init; }

    public DateTimeOffset? Until { get; init; }

    public bool Newest { get; init; }

    /// <summary>
    /// Selects events; null selects all. Applied before <see cref="Limit"/>, so rare events are found among all that
    /// are stored.
    /// </summary>
    public Func<ClusterEvent, bool>? Wanted { get; init; }

    public bool Takes(ClusterEvent happened) =>
        !(happened.At < Since) && !(happened.At >= Until) && (Wanted is null || Wanted(happened));
}

/// <param name="Revision">The revision of the commit that it describes.</param>
internal sealed record StoredEvent(ClusterRevision Revision, ClusterEvent Event);
