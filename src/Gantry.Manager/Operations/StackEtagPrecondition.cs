using Gantry.Manager.Orchestration.Planning;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Operations;

/// <summary>
/// Precondition on the version of a stack that the caller last read: <c>If-Match</c> and <c>If-None-Match: *</c>.
/// </summary>
/// <param name="Seen">The stack's ETag; null when none was given.</param>
/// <param name="MustExist">The stack must exist, in any version.</param>
/// <param name="MustBeNew">The stack must not exist.</param>
internal sealed record StackEtagPrecondition(string? Seen = null, bool MustExist = false, bool MustBeNew = false)
{
    public static readonly StackEtagPrecondition None = new();

    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(string name, Stack? stack)
    {
        if (MustBeNew && stack is not null)
            return $"Stack '{name}' already exists at revision {stack.Revision}. To replace it, deploy without If-None-Match.";
        if (stack is null)
            return Seen is null && !MustExist
                ? null
                : $"Stack '{name}' no longer exists. List stacks with 'gantry stack ls'.";
        return Seen is null || Seen == StackETag.Compute(stack)
            ? null
            : $"Stack '{name}' was changed by {stack.UpdatedBy} since it was read and is now at revision {stack.Revision}. Review the plan, then retry.";
    }
}

/// <summary>
/// Precondition on the version of a registry login that the caller last read: <c>If-Match</c> and <c>If-None-Match:
/// *</c>.
/// </summary>
/// <param name="Seen">Null when none was given.</param>
/// <param name="MustBeNew">The registry must not have a login yet.</param>
internal sealed record RegistryLoginEtagPrecondition(ClusterRevision? Seen, bool MustBeNew)
{
    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(Snapshot state, string host)
    {
        var current = state.GetModifiedRevision(StoredObjectKey.FromRegistry(host));
        if (MustBeNew && current is not null)
            return $"A login for registry '{host}' already exists. Retry without If-None-Match to replace it.";
        if (Seen is not { } seenRevision || current == seenRevision)
            return null;
        return current is { } changed
            ? $"The login for registry '{host}' has changed: it is at revision {changed}, but the request expects {seenRevision}. Read the login again, then retry."
            : $"The login for registry '{host}' was removed after you read it (revision {seenRevision}), so nothing was changed. List logins with 'gantry registry ls'.";
    }
}

/// <summary>Precondition on the version of a join token that the caller last read: <c>If-Match</c>.</summary>
/// <param name="Seen">Null when none was given.</param>
internal readonly record struct JoinTokenEtagPrecondition(ClusterRevision? Seen)
{
    /// <param name="id">Null when the token is about to be created.</param>
    /// <returns>How it differs, for display; null when the precondition is met.</returns>
    public string? Check(Snapshot state, JoinTokenId? id)
    {
        if (Seen is not { } seenRevision)
            return null;
        var current = id is { } token ? state.GetModifiedRevision(StoredObjectKey.FromId(token)) : null;
        return current == seenRevision
            ? null
            : $"The request expects a join token at revision {seenRevision}, but {(current is null ? "there is none yet" : $"it is of {current}")}. List join tokens with 'gantry node token ls', then retry.";
    }
}
