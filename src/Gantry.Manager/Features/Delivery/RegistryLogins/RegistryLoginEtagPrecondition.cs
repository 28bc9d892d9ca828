using Gantry.Manager.Changes;
using Gantry.Store;
using Gantry.Model.Registries;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>
/// Precondition on the version of a registry login that the caller last read: <c>If-Match</c> and <c>If-None-Match:
/// *</c>.
/// </summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
/// <param name="MustBeNew">The registry must not have a login yet.</param>
internal sealed record RegistryLoginEtagPrecondition(ClusterRevision? Seen, bool MustBeNew)
{
    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(Snapshot state, string host)
    {
        var current = state.GetModifiedRevision(StoredObjectKey.FromName<StoredRegistryLogin>(host));
        if (MustBeNew && current is not null)
            return new PreconditionFailure(
                $"A login for registry '{host}' already exists. Retry without If-None-Match to replace it."
            );
        if (Seen is not { } seenRevision || current == seenRevision)
            return null;
        return current is { } changed
            ? new PreconditionFailure(
                $"The login for registry '{host}' has changed: it is at revision {changed}, but the request expects {seenRevision}. Read the login again, then retry."
            )
            : new PreconditionFailure(
                $"The login for registry '{host}' was removed after you read it (revision {seenRevision}), so nothing was changed. List logins with 'gantry registry ls'.",
                NamesCommand: true
            );
    }
}
