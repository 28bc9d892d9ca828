using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>
/// Maps roles to API items. Their permissions are read from the route metadata that <see cref="RouteAccessCheck"/>
/// enforces.
/// </summary>
internal static class UserRoleItemMapper
{
    private static readonly Role[] Roles = [Role.Viewer, Role.Deployer, Role.Operator, Role.Admin];

    /// <param name="routes">All routes of the running server.</param>
    public static IReadOnlyList<UserRoleItem> ToItems(Snapshot state, IEnumerable<Endpoint> routes)
    {
        var actions = (
            from route in routes
            let rule = route.Metadata.GetMetadata<RouteMetadata>()
            where rule is { IsLink: false, Access: >= AccessLevel.Read and <= AccessLevel.Admin }
            orderby rule.Access
            select new PermittedApiRoute(
                route.DisplayName ?? "",
                rule.Summary,
                Array.Find(Roles, r => UserAccessResolver.ToAccessLevel(r) == rule.Access)
            )
        ).ToList();
        return
        [
            .. Roles.Select(role => new UserRoleItem(
                role,
                DescribeRole(role),
                [.. FindHolders(state, role)],
                [.. actions.Where(a => a.Since <= role)]
            )),
        ];
    }

    private static IEnumerable<UserRoleHolder> FindHolders(Snapshot state, Role role) =>
        from user in state.Users
        from grant in user
            .Roles.Select(r => (r.Role, r.Stack, Group: (string?)null))
            .Concat(
                user.Groups.Select(state.FindUserGroup)
                    .OfType<UserGroup>()
                    .SelectMany(g => g.Roles.Select(r => (r.Role, r.Stack, Group: (string?)g.Name)))
            )
        where grant.Role == role
        select new UserRoleHolder(user.Name, grant.Stack, grant.Group);

    private static string DescribeRole(Role role) =>
        role switch
        {
            Role.Viewer => "See resources and logs, but not the values of secrets and variables",
            Role.Deployer => "Change stacks, services, jobs and secrets, and run commands in containers",
            Role.Operator => "Deploy containers with access to their node, and manage nodes",
            Role.Admin => "Manage users, tokens, certificates and settings of the cluster",
            Role.Unrecognized or _ => "",
        };
}
