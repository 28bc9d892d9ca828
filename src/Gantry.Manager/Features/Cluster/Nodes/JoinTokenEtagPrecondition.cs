using Gantry.Manager.Changes;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Precondition on the version of a join token that the caller last read: <c>If-Match</c>.</summary>
/// <param name="Seen">The ETag that the client sent, or null if it sent none.</param>
internal readonly record struct JoinTokenEtagPrecondition(ClusterRevision? Seen)
{
    /// <param name="id">Null when the token is about to be created.</param>
    /// <returns>Null if the precondition is met.</returns>
    public PreconditionFailure? Check(Snapshot state, JoinTokenId? id)
    {
        if (Seen is not { } seenRevision)
            return null;
        var current = id is { } token ? state.GetModifiedRevision(StoredObjectKey.FromId(token)) : null;
        return current == seenRevision
            ? null
            : new PreconditionFailure(
                $"The request expects a join token at revision {seenRevision}, but {(current is null ? "there is none yet" : $"it is of {current}")}. List join tokens with 'gantry node token ls', then retry.",
                NamesCommand: true
            );
    }
}
