using System.Globalization;
using System.Text.Json;
using Gantry.Manager.Planning;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Control;

/// <summary>Precondition on the version of a stack that the caller last read: <c>If-Match</c> and <c>If-None-Match: *</c>.</summary>
/// <param name="Seen">The stack's ETag; null when none was given.</param>
/// <param name="MustExist">The stack must exist, in any version.</param>
/// <param name="MustBeNew">The stack must not exist.</param>
internal sealed record StackEtagPrecondition(string? Seen = null, bool MustExist = false, bool MustBeNew = false)
{
    public static readonly StackEtagPrecondition None = new();

    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(string name, Stack? stack)
    {
        if (MustBeNew && stack is not null)
            return $"Stack '{name}' already exists at revision {stack.Revision}. To replace it, deploy without If-None-Match.";
        if (stack is null)
            return Seen is null && !MustExist ? null : $"Stack '{name}' no longer exists. List stacks with 'gantry stack ls'.";
        return Seen is null || Seen == StackETag.Of(stack)
            ? null
            : $"Stack '{name}' was changed by {stack.UpdatedBy} since it was read and is now at revision {stack.Revision}. Review the plan, then retry.";
    }
}

/// <summary>Precondition on the version of a service that the caller last read: <c>If-Match</c> with its ETag.</summary>
/// <param name="Seen">Null when none was given.</param>
internal sealed record ServiceEtagPrecondition(ClusterRevision? Seen)
{
    public static readonly ServiceEtagPrecondition None = new((ClusterRevision?)null);

    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(Snapshot state, Service service)
    {
        var now = state.ModifiedAt(StoredObjectKey.Of(service.Id));
        return Seen is { } seen && now != seen
            ? $"Service '{service.FullName}' has changed: it is at revision {now}, but the request expects {seen}. Read the service again, then retry."
            : null;
    }
}

/// <summary>Precondition on the version of a node that the caller last read: <c>If-Match</c> with its ETag.</summary>
/// <param name="Seen">Null when none was given.</param>
internal sealed record NodeEtagPrecondition(string? Seen)
{
    public static readonly NodeEtagPrecondition None = new((string?)null);

    private const int TagLength = 16;

    /// <summary>
    /// The ETag of a node. It covers only the settings that users change: heartbeats update the node's usage every few
    /// seconds, so an ETag based on its revision would be outdated before anybody could use it.
    /// </summary>
    public static string TagOf(Node node)
    {
        var decided = new NodeUpdateRequest(node.Availability, new SortedDictionary<string, string>(node.Labels.ToDictionary(), StringComparer.Ordinal));
        return StableHash.Sha256Hex(JsonSerializer.SerializeToUtf8Bytes(decided, ApiJsonContext.Default.NodeUpdateRequest))[..TagLength];
    }

    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(Node node) => Seen is null || Seen == TagOf(node)
        ? null
        : $"The availability or labels of node '{node.Name}' have changed since they were read. Read them again, then retry.";
}

/// <summary>Precondition on the version of the cluster settings that the caller last read: <c>If-Match</c> with their ETag.</summary>
/// <param name="Seen">Null when none was given.</param>
internal readonly record struct ClusterEtagPrecondition(ClusterRevision? Seen)
{
    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(Snapshot state) => Seen is null || Seen == state.ModifiedAt(StoredObjectKey.Settings)
        ? null
        : $"The cluster settings are at revision {state.ModifiedAt(StoredObjectKey.Settings)}, but the request expects {Seen}. Read them again, then retry.";
}

/// <summary>
/// Precondition on the version of a registry login that the caller last read: <c>If-Match</c> and <c>If-None-Match:
/// *</c>.
/// </summary>
/// <param name="Seen">Null when none was given.</param>
/// <param name="MustBeNew">The registry must not have a login yet.</param>
internal sealed record RegistryLoginEtagPrecondition(ClusterRevision? Seen, bool MustBeNew)
{
    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(Snapshot state, string host)
    {
        var now = state.ModifiedAt(StoredObjectKey.OfRegistry(host));
        if (MustBeNew && now is not null)
            return $"A login for registry '{host}' already exists. Retry without If-None-Match to replace it.";
        if (Seen is not { } seen || now == seen)
            return null;
        return now is { } changed
            ? $"The login for registry '{host}' has changed: it is at revision {changed}, but the request expects {seen}. Read the login again, then retry."
            : $"The login for registry '{host}' was removed after you read it (revision {seen}), so nothing was changed. List logins with 'gantry registry ls'.";
    }
}

/// <summary>Precondition on the version of a join token that the caller last read: <c>If-Match</c>.</summary>
/// <param name="Seen">Null when none was given.</param>
internal readonly record struct JoinTokenEtagPrecondition(ClusterRevision? Seen)
{
    /// <param name="id">Null when the token is about to be created.</param>
    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(Snapshot state, JoinTokenId? id)
    {
        if (Seen is not { } seen)
            return null;
        var now = id is { } token ? state.ModifiedAt(StoredObjectKey.Of(token)) : null;
        return now == seen ? null : $"The request expects a join token at revision {seen}, but {(now is null ? "there is none yet" : $"it is of {now}")}. List join tokens with 'gantry node token ls', then retry.";
    }
}

/// <summary>Precondition on the newest version of a secret or config: <c>If-Match</c> with its number, and <c>If-None-Match: *</c>.</summary>
/// <param name="Seen">Null when none was given.</param>
/// <param name="MustBeNew">It must not exist yet.</param>
internal sealed record SecretEtagPrecondition(string? Seen, bool MustBeNew)
{
    /// <param name="newest">Null when it does not exist.</param>
    /// <returns>How it differs, for people; null when the precondition is met.</returns>
    public string? Refuse(SecretKind kind, string name, StoredSecretVersion? newest)
    {
        if (MustBeNew && newest is not null)
            return $"The {SecretKindNames.Of(kind)} {name} already exists. To store a new version, use 'gantry {SecretKindNames.Of(kind)} set'.";
        return Seen is null || Seen == TagOf(newest) ? null : $"The {SecretKindNames.Of(kind)} {name} has changed since it was read. Read it again, then retry.";
    }

    public static string? TagOf(StoredSecretVersion? newest) => newest?.Version.ToString(CultureInfo.InvariantCulture);
}
