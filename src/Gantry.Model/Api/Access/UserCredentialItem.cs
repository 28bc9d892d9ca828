using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>A session, token or access key, without its secret.</summary>
/// <param name="Roles">Empty: everything that the user may do.</param>
/// <param name="LastUsedAt">Accurate to a few minutes. Null: never.</param>
public sealed record UserCredentialItem(
    CredentialId Id,
    CredentialKind Kind,
    string User,
    string Name,
    IReadOnlyList<RoleGrant> Roles,
    DateTimeOffset CreatedAt,
    DateTimeOffset ExpiresAt,
    DateTimeOffset? LastUsedAt
)
{
    /// <summary>The name and the user of the token that a cluster creates at its first start. No user can have this name.</summary>
    public const string AdminName = "admin";

    /// <summary>The <see cref="ExpiresAt"/> of that token.</summary>
    public static readonly DateTimeOffset Never = new(9999, 1, 1, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Whether it is the token of the first start, which does not expire, and whose use is not recorded.</summary>
    [JsonIgnore]
    public bool IsAdminToken => User == AdminName && ExpiresAt == Never;

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Whether the access key can only sign webhooks that start the poll of a git source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPollOnly { get; init; }

    /// <summary>In the response to its revocation: the stacks whose git sources it had set up, and which are now paused.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? PausedSources { get; init; }

    /// <summary>In the response to its revocation: the credentials that it created, also through others. They stay valid.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<CredentialReference>? Descendants { get; init; }
}

/// <summary>Names a token or an access key.</summary>
public sealed record CredentialReference(CredentialId Id, string User, string Name)
{
    private const int MaxListed = 30;

    /// <summary>Returns the list as part of a sentence. A long one is shortened.</summary>
    public static string Format(IReadOnlyList<CredentialReference> credentials)
    {
        var listed = string.Join(", ", credentials.Take(MaxListed).Select(c => $"{c.Name} of {c.User} ({c.Id})"));
        return credentials.Count > MaxListed ? $"{listed} and {credentials.Count - MaxListed} more" : listed;
    }
}
