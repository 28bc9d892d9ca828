using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Views;

/// <summary>Users and their credentials as the API shows them: never a secret or its hash.</summary>
internal static class UserItemMapper
{
    public static UserItem Of(User user) => new(user.Name, user.Roles, user.Groups, user.PasswordHash is not null, user.CreatedAt) { AllowRules = user.AllowRules };

    public static UserGroupItem Of(Snapshot state, UserGroup group) =>
        new(group.Name, group.Roles, [.. state.Users.Where(u => u.Groups.Contains(group.Name)).Select(u => u.Name)], group.CreatedAt) { AllowRules = group.AllowRules };

    public static UserCredentialItem Of(Credential credential) => new(
        credential.Id, credential.Kind, credential.User, credential.Name, credential.Roles, credential.CreatedAt, credential.ExpiresAt, credential.LastUsedAt);

    public static CallerItem Of(Caller caller) => new(caller.Name, RoleOf(caller.Access), caller.Stacks.ToDictionary(s => s.Key, s => RoleOf(s.Value) ?? Role.Unrecognized));

    private static Role? RoleOf(AccessLevel access) => access switch
    {
        AccessLevel.Read => Role.Viewer,
        AccessLevel.Write => Role.Deployer,
        AccessLevel.Operate => Role.Operator,
        AccessLevel.Admin => Role.Admin,
        AccessLevel.Public or AccessLevel.Self or AccessLevel.Node or _ => null,
    };
}

/// <summary>Roles as the API shows them. What they permit comes from the routes themselves, which <see cref="RouteAccessCheck"/> asks, too.</summary>
internal static class UserRoleItemMapper
{
    private static readonly Role[] Roles = [Role.Viewer, Role.Deployer, Role.Operator, Role.Admin];

    /// <param name="routes">All routes of the running server.</param>
    public static IReadOnlyList<UserRoleItem> Of(Snapshot state, IEnumerable<Endpoint> routes)
    {
        var actions = (
            from route in routes
            let rule = route.Metadata.GetMetadata<RouteMetadata>()
            where rule is { IsLink: false, Access: >= AccessLevel.Read and <= AccessLevel.Admin }
            orderby rule.Access
            select new PermittedApiRoute(route.DisplayName ?? "", rule.Summary, Array.Find(Roles, r => UserAccessResolver.AccessOf(r) == rule.Access))).ToList();
        return [.. Roles.Select(role => new UserRoleItem(role, SummaryOf(role), [.. HoldersOf(state, role)], [.. actions.Where(a => a.Since <= role)]))];
    }

    private static IEnumerable<UserRoleHolder> HoldersOf(Snapshot state, Role role) =>
        from user in state.Users
        from grant in user.Roles.Select(r => (r.Role, r.Stack, Group: (string?)null)).Concat(
            user.Groups.Select(state.FindUserGroup).OfType<UserGroup>().SelectMany(g => g.Roles.Select(r => (r.Role, r.Stack, Group: (string?)g.Name))))
        where grant.Role == role
        select new UserRoleHolder(user.Name, grant.Stack, grant.Group);

    private static string SummaryOf(Role role) => role switch
    {
        Role.Viewer => "See everything except the values of secrets",
        Role.Deployer => "Change stacks, services, jobs and secrets, and run commands in containers",
        Role.Operator => "Deploy containers with access to their node, and manage nodes",
        Role.Admin => "Manage users, tokens, certificates and settings of the cluster",
        Role.Unrecognized or _ => "",
    };
}
