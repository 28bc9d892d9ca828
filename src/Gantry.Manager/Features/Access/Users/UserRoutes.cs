using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Gantry.Store;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Access.Users;

/// <summary>Users and groups.</summary>
internal sealed class UserRoutes(
    StateStore store,
    UserOperations userOperations,
    IdentityProvider? identityProvider = null
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(AccessLevel.Admin, UserApi.List, "Returns users, with their roles.", _ => CreateUserList(), []);
        routes.MapItem(AccessLevel.Admin, UserApi.Get, "Returns a user.", (http, state) =>
            (Find(state, http.GetRouteText("user")), null)
        );
        routes.MapMutation(
            UserApi.Put,
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a user, or changes the roles, groups, allow rules or password of an existing one. With If-Match: *, it must exist."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
            },
            StoreAsync
        );
        routes.MapMutation(
            UserApi.Remove,
            new RouteMetadata(AccessLevel.Admin, "Removes a user and all their sessions, tokens and keys."),
            request =>
                ChangeAsync(
                    request,
                    "A user",
                    () => userOperations.RemoveAsync(GetName(request, "user"), request.Context, request.Aborted),
                    user => UserReviews.ForRemoval(store.Current, user),
                    UserItemMapper.ToItem
                )
        );
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            UserApi.ListRoles,
            "Returns all roles, with their permissions and users.",
            (http, _) =>
                Task.FromResult(new ListResponse<UserRoleItem>(ListRoles(http), store.Current.Revision.ToString()))
        );
        routes.MapItem(AccessLevel.Admin, UserApi.GetRole, "Returns a role.", (http, _) =>
            (
                ListRoles(http).FirstOrDefault(r => RoleGrant.FormatRole(r.Name) == http.GetRouteText("role"))
                    ?? throw ApiProblemFactory.CreateNotFound(
                        $"Role '{http.GetRouteText("role")}' not found. List roles with 'gantry role ls'."
                    ),
                null
            )
        );
        routes.MapList(
            AccessLevel.Admin,
            UserApi.ListGroups,
            "Returns user groups, and the roles that they give their members.",
            _ => CreateGroupList(),
            []
        );
        routes.MapMutation(
            UserApi.PutGroup,
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a group, or changes its roles and allow rules. With If-Match: *, it must exist."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
            },
            request =>
                ChangeAsync(
                    request,
                    "A group",
                    () =>
                        userOperations.StoreGroupAsync(
                            GetName(request, "group"),
                            request.ReadBody(),
                            request.ExistenceCondition,
                            request.Context,
                            request.Aborted
                        ),
                    group => UserReviews.ForGroup(store.Current, group),
                    g => UserItemMapper.ToItem(store.Current, g)
                )
        );
        routes.MapMutation(
            UserApi.RemoveGroup,
            new RouteMetadata(AccessLevel.Admin, "Removes a user group. Fails if it still has users."),
            request =>
                ChangeAsync(
                    request,
                    "A group",
                    () => userOperations.RemoveGroupAsync(GetName(request, "group"), request.Context, request.Aborted),
                    group => ChangeReview.Disruptive($"The group {group.Name} is removed. It has no members."),
                    g => UserItemMapper.ToItem(store.Current, g)
                )
        );
    }

    private Task<UserItem> StoreAsync(MutatingApiRequest<PutUserRequest> request)
    {
        var body = request.ReadBody();
        var cannotLogIn = body.Invite && identityProvider is null;
        return ChangeAsync(
            request,
            "A user",
            () =>
                userOperations.StoreAsync(
                    GetName(request, "user"),
                    body,
                    request.ExistenceCondition,
                    request.Context,
                    request.Aborted
                ),
            user =>
                cannotLogIn
                    ? ChangeReview.Disruptive([
                        $"{user.Name} cannot log in until single sign-on is set up.",
                        .. UserReviews.ForUser(store.Current, user).Effects,
                    ])
                    : UserReviews.ForUser(store.Current, user),
            UserItemMapper.ToItem
        );
    }

    private IReadOnlyList<UserRoleItem> ListRoles(HttpContext http) =>
        UserRoleItemMapper.ToItems(
            store.Current,
            http.RequestServices.GetRequiredService<EndpointDataSource>().Endpoints
        );

    private static string GetName(MutatingApiRequest request, string value) => request.Http.GetRouteText(value);

    private static UserItem Find(Snapshot state, string name) =>
        state.FindUser(name) is { } user
            ? UserItemMapper.ToItem(user)
            : throw ApiProblemFactory.CreateNotFound($"User '{name}' not found. List users with 'gantry user ls'.");

    private static async Task<TItem> ChangeAsync<T, TItem>(
        MutatingApiRequest request,
        string subject,
        Func<ValueTask<T>> change,
        Func<T, ChangeReview> review,
        Func<T, TItem> view
    )
    {
        request.RejectPrecondition(subject);
        var changed = await change();
        if (request.WantsReview)
            request.Announce(review(changed));
        return view(changed);
    }

    private static WatchableList<UserItem> CreateUserList() =>
        new(
            state => state.Users.Select(UserItemMapper.ToItem),
            item => item.Name,
            (state, name) => state.FindUser(name) is { } user ? UserItemMapper.ToItem(user) : null,
            (_, change) => change is ObjectChange.Of<User> { Latest: var user } ? [user.Name] : []
        );

    private static WatchableList<UserGroupItem> CreateGroupList() =>
        new(
            state => state.UserGroups.Select(g => UserItemMapper.ToItem(state, g)),
            item => item.Name,
            (state, name) => state.FindUserGroup(name) is { } group ? UserItemMapper.ToItem(state, group) : null,
            (state, change) =>
                change switch
                {
                    ObjectChange.Of<UserGroup> { Latest: var group } => [group.Name],
                    ObjectChange.Of<User> user => (user.Old?.Groups ?? []).Union(user.New?.Groups ?? []),
                    _ => [],
                }
        );
}
