using Gantry.Manager.State;
using Gantry.Model.Services;

namespace Gantry.Manager.Operations;

/// <summary>
/// Precondition on the version of a service that the caller last read: <c>If-Match</c> with its ETag.
/// </summary>
/// <param name="Seen">Null when none was given.</param>
internal sealed record ServiceEtagPrecondition(ClusterRevision? Seen)
{
    public static readonly ServiceEtagPrecondition None = new((ClusterRevision?)null);

    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(Snapshot state, Service service)
    {
        var current = state.GetModifiedRevision(StoredObjectKey.FromId(service.Id));
        return Seen is { } seenRevision && current != seenRevision
            ? $"Service '{service.FullName}' has changed: it is at revision {current}, but the request expects {seenRevision}. Read the service again, then retry."
            : null;
    }
}
