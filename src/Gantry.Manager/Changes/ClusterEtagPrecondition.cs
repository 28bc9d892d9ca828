using Gantry.Manager.State;

namespace Gantry.Manager.Changes;

/// <summary>
/// Precondition on the version of the cluster settings that the caller last read: <c>If-Match</c> with their ETag.
/// </summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
internal readonly record struct ClusterEtagPrecondition(ClusterRevision? Seen)
{
    /// <returns>A message that describes the mismatch, or null if the precondition is met.</returns>
    public string? Check(Snapshot state) =>
        Seen is null || Seen == state.GetModifiedRevision(StoredObjectKey.Settings)
            ? null
            : $"The cluster settings are at revision {state.GetModifiedRevision(StoredObjectKey.Settings)}, but the request expects {Seen}. Read them again, then retry.";
}
