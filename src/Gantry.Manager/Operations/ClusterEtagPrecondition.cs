using Gantry.Manager.State;

namespace Gantry.Manager.Operations;

/// <summary>
/// Precondition on the version of the cluster settings that the caller last read: <c>If-Match</c> with their ETag.
/// </summary>
/// <param name="Seen">Null when none was given.</param>
internal readonly record struct ClusterEtagPrecondition(ClusterRevision? Seen)
{
    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(Snapshot state) =>
        Seen is null || Seen == state.GetModifiedRevision(StoredObjectKey.Settings)
            ? null
            : $"The cluster settings are at revision {state.GetModifiedRevision(StoredObjectKey.Settings)}, but the request expects {Seen}. Read them again, then retry.";
}
