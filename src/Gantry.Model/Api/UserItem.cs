using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <param name="HasPassword">Whether they can log in, and not only use tokens.</param>
public sealed record UserItem(string Name, IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string> Groups, bool HasPassword, DateTimeOffset CreatedAt)
{
    /// <inheritdoc cref="User.AllowRules"/>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];
}

/// <summary>The only response that contains the secret.</summary>
/// <param name="Text">The token, or for an access key ID and secret in one.</param>
public sealed record NewCredential(UserCredentialItem Credential, string Text);

/// <summary>Where the web UI is, and how to begin.</summary>
/// <param name="Code">With it the first user is created. Null when there are users already: they log in.</param>
public sealed record WebUiAccessResponse(string Address, string? Code);
