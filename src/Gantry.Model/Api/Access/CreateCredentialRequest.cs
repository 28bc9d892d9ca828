using System.Text.Json.Serialization;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>Body of <c>POST /v1/credentials</c>.</summary>
/// <param name="Name">What it is for.</param>
/// <param name="User">Null: the caller. Others can only be named by an administrator.</param>
/// <param name="Roles">Limits it. Empty: everything that the user may do.</param>
/// <param name="LifeSeconds">60 to 63,072,000 (two years).</param>
public sealed record CreateCredentialRequest(
    CredentialKind Kind,
    string Name,
    string? User = null,
    IReadOnlyList<RoleGrant>? Roles = null,
    int LifeSeconds = CreateCredentialRequest.DefaultLifetimeSeconds
)
{
    /// <summary>90 days.</summary>
    public const int DefaultLifetimeSeconds = 7_776_000;

    /// <summary>Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Labels { get; init; }

    /// <summary>Whether the access key can only sign webhooks that start the poll of a git source.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPollOnly { get; init; }

    /// <summary>
    /// Lets it deploy the stacks of its <see cref="Roles"/> as they are now, with what they use of other stacks and of the nodes.
    /// It never gets more than its user and its creator have.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AllowsCurrentUse { get; init; }
}
