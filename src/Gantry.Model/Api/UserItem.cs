using Gantry.Model.Ids;
using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <param name="HasPassword">Whether they can log in, and not only use tokens.</param>
public sealed record UserItem(string Name, IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string> Groups, bool HasPassword, DateTimeOffset CreatedAt)
{
    /// <inheritdoc cref="User.AllowRules"/>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];
}

/// <summary>Body of <c>PUT /v1/users/{user}</c>. Null leaves a value of an existing user unchanged.</summary>
/// <param name="Roles">A new user needs one here or in a group.</param>
/// <param name="Password">At least 10 characters.</param>
/// <param name="AllowAdd">Allow rules to add, such as <c>cap_add=NET_ADMIN</c>.</param>
/// <param name="AllowRemove">Allow rules to remove; the user must have them.</param>
public sealed record PutUserRequest(
    IReadOnlyList<RoleGrant>? Roles = null, IReadOnlyList<string>? Groups = null, string? Password = null, IReadOnlyList<string>? AllowAdd = null, IReadOnlyList<string>? AllowRemove = null);

public sealed record UserGroupItem(string Name, IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string> Users, DateTimeOffset CreatedAt)
{
    /// <inheritdoc cref="UserGroup.AllowRules"/>
    public IReadOnlyList<string> AllowRules { get; init => field = value ?? []; } = [];
}

/// <summary>Body of <c>PUT /v1/groups/{group}</c>.</summary>
/// <param name="AllowRules">Replace those that the group has. Null: none.</param>
public sealed record PutUserGroupRequest(IReadOnlyList<RoleGrant> Roles, IReadOnlyList<string>? AllowRules = null);

/// <summary>A session, token or access key, without its secret.</summary>
/// <param name="Roles">Empty: everything that the user may do.</param>
/// <param name="LastUsedAt">Accurate to a few minutes. Null: never.</param>
public sealed record UserCredentialItem(
    CredentialId Id, CredentialKind Kind, string User, string Name, IReadOnlyList<RoleGrant> Roles, DateTimeOffset CreatedAt, DateTimeOffset ExpiresAt, DateTimeOffset? LastUsedAt);

/// <summary>Body of <c>POST /v1/credentials</c>.</summary>
/// <param name="Name">What it is for.</param>
/// <param name="User">Null: the caller. Others can only be named by an administrator.</param>
/// <param name="Roles">Limits it. Empty: everything that the user may do.</param>
/// <param name="LifeSeconds">60 to 63,072,000 (two years).</param>
public sealed record CreateCredentialRequest(CredentialKind Kind, string Name, string? User = null, IReadOnlyList<RoleGrant>? Roles = null, int LifeSeconds = CreateCredentialRequest.DefaultLifeSeconds)
{
    /// <summary>90 days.</summary>
    public const int DefaultLifeSeconds = 7_776_000;
}

/// <summary>The only response that contains the secret.</summary>
/// <param name="Text">The token, or for an access key ID and secret in one.</param>
public sealed record NewCredential(UserCredentialItem Credential, string Text);

/// <summary>Body of <c>POST /v1/login</c>.</summary>
/// <param name="Code">For the very first user, who becomes an administrator: as <c>gantry ui</c> prints it.</param>
/// <param name="Browser">Whether to answer with a cookie instead of a token.</param>
/// <param name="Name">What the token is for, for example the machine's name.</param>
public sealed record LoginRequest(string User, string Password, string? Code = null, bool Browser = false, string? Name = null)
{
    /// <summary>A header of status 401 while the cluster has no user: logging in needs <see cref="Code"/>.</summary>
    public const string FirstUserHeader = "Gantry-First-User";
}

/// <summary>Body of <c>POST /v1/me/password</c>.</summary>
/// <param name="New">At least 10 characters.</param>
public sealed record ChangePasswordRequest(string Current, string New);

/// <param name="Text">The token; null when a cookie was set.</param>
public sealed record LoginResponse(UserCredentialItem Credential, string? Text);

/// <summary>Who sent the request, and what they may do.</summary>
/// <param name="Role">In the whole cluster. Null: nothing.</param>
/// <param name="Stacks">Further roles in single stacks.</param>
public sealed record CallerItem(string Name, Role? Role, IReadOnlyDictionary<string, Role> Stacks);

/// <summary>Where the web UI is, and how to begin.</summary>
/// <param name="Code">With it the first user is created. Null when there are users already: they log in.</param>
public sealed record WebUiAccessResponse(string Address, string? Code);

/// <summary>A role, who has it, and everything that it permits.</summary>
/// <param name="Summary">What it permits beyond the roles before it.</param>
/// <param name="Holders">Who was given exactly this role. Those with a later one may do the same.</param>
public sealed record UserRoleItem(Role Name, string Summary, IReadOnlyList<UserRoleHolder> Holders, IReadOnlyList<PermittedApiRoute> Actions);

/// <param name="Stack">Null: the whole cluster.</param>
/// <param name="Group">The group through which the user has it; null when it is their own.</param>
public sealed record UserRoleHolder(string User, string? Stack, string? Group);

/// <summary>A route of the control API.</summary>
/// <param name="Route">Method and path, for example <c>DELETE /v1/stacks/{name}</c>.</param>
/// <param name="Since">The first role that permits it.</param>
public sealed record PermittedApiRoute(string Route, string Summary, Role Since);
