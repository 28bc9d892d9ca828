using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>
/// Precondition on the version of a service that the caller last read: <c>If-Match</c> with its ETag.
/// </summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
internal sealed record ServiceEtagPrecondition(ClusterRevision? Seen)
{
    public static readonly ServiceEtagPrecondition None = new((ClusterRevision?)null);

    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(Snapshot state, Service service)
    {
        var current = state.GetModifiedRevision(StoredObjectKey.FromId(service.Id));
        return Seen is { } seenRevision && current != seenRevision
            ? new PreconditionFailure(
                $"Service '{service.FullName}' has changed: it is at revision {current}, but the request expects {seenRevision}. Read the service again, then retry."
            )
            : null;
    }
}
