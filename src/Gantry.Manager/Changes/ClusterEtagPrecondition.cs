using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>
/// Precondition on the version of the cluster settings that the caller last read: <c>If-Match</c> with their ETag.
/// </summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
internal readonly record struct ClusterEtagPrecondition(ClusterRevision? Seen)
{
    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(Snapshot state) =>
        Seen is null || Seen == state.GetModifiedRevision(StoredObjectKey.Settings)
            ? null
            : new PreconditionFailure(
                $"The cluster settings are at revision {state.GetModifiedRevision(StoredObjectKey.Settings)}, but the request expects {Seen}. Read them again, then retry."
            );
}
