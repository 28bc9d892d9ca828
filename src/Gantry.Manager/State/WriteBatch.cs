using Gantry.Model.Events;

namespace Gantry.Manager.State;

/// <summary>What a backend saves atomically: one or more commits, with each key at most once.</summary>
/// <param name="Previous">
/// The revision that the store must be at: a backend refuses the batch if somebody else has written since.
/// </param>
/// <param name="After">The resulting state, for a backend that stores objects directly.</param>
/// <param name="Events">One batch per commit that has events.</param>
internal sealed record WriteBatch(
    ClusterRevision Previous,
    Snapshot After,
    IReadOnlyList<VersionedWrite> Writes,
    IReadOnlyList<EventBatch> Events
);

/// <summary>A write with the revision number that it assigns.</summary>
/// <param name="ModifiedAt">The revision number that the object gets.</param>
internal readonly record struct VersionedWrite(StoreWrite Write, long ModifiedAt);
