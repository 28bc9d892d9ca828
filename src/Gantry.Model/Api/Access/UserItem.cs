using System.Collections.ObjectModel;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>A user as returned by the API.</summary>
/// <param name="HasPassword">Whether they can log in, and not only use tokens.</param>
public sealed record UserItem(
    string Name,
    IReadOnlyList<RoleGrant> Roles,
    IReadOnlyList<string> Groups,
    bool HasPassword,
    DateTimeOffset CreatedAt
)
{
    /// <inheritdoc cref="User.AllowRules"/>
    public IReadOnlyList<string> AllowRules
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Whether a login also needs a one-time password.</summary>
    public bool HasTotp { get; init; }

    /// <inheritdoc cref="User.ExternalId"/>
    public string? ExternalId { get; init; }

    /// <inheritdoc cref="User.IsInvited"/>
    public bool IsInvited { get; init; }

    /// <inheritdoc cref="User.TrustRules"/>
    public IReadOnlyList<TrustRule>? TrustRules { get; init; }

    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>The only response that contains the secret.</summary>
/// <param name="Text">The token, or for an access key ID and secret in one.</param>
public sealed record NewCredential(UserCredentialItem Credential, string Text);

/// <summary>The address of the web UI and the setup code for the first user.</summary>
/// <param name="Code">The code required to create the first user; null if users exist.</param>
public sealed record WebUiAccessResponse(string Address, string? Code);
