using Gantry.Model.Users;

namespace Gantry.Model.Api;

/// <summary>A role, who has it, and everything that it permits.</summary>
/// <param name="Summary">What it permits beyond the roles before it.</param>
/// <param name="Holders">Who was given exactly this role. Those with a later one may do the same.</param>
public sealed record UserRoleItem(
    Role Name,
    string Summary,
    IReadOnlyList<UserRoleHolder> Holders,
    IReadOnlyList<PermittedApiRoute> Actions
);

/// <summary>A user who holds a role.</summary>
/// <param name="Stack">Null: the whole cluster.</param>
/// <param name="Group">The group through which the user has it; null when it is their own.</param>
public sealed record UserRoleHolder(string User, string? Stack, string? Group);

/// <summary>A route of the control API.</summary>
/// <param name="Route">Method and path, for example <c>DELETE /v1/stacks/{name}</c>.</param>
/// <param name="Since">The first role that permits it.</param>
public sealed record PermittedApiRoute(string Route, string Summary, Role Since);
