using System.Text.Json.Serialization.Metadata;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Users;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Manager.Features.Users;

/// <summary>Users and groups.</summary>
internal sealed class UserRoutes(StateStore store, UserOperations userOperations) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(AccessLevel.Admin, "/v1/users", "Returns users, with their roles.", _ => CreateUserList(), []);
        routes.MapItem(
            AccessLevel.Admin,
            "/v1/users/{user}",
            "Returns a user.",
            (http, state) => (Find(state, http.GetRouteText("user")), null),
            ApiJsonContext.Default.UserItem
        );
        routes.MapMutation(
            HttpMethods.Put,
            "/v1/users/{user}",
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a user, or changes the roles, groups, allow rules or password of an existing one. With If-Match: *, it must exist."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
                Request = typeof(PutUserRequest),
                Response = typeof(UserItem),
            },
            request =>
                ChangeAsync(
                    request,
                    "A user",
                    () =>
                        userOperations.StoreAsync(
                            GetName(request, "user"),
                            request.Read(ApiJsonContext.Default.PutUserRequest),
                            request.ExistenceCondition,
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        ),
                    UserItemMapper.ToItem,
                    ApiJsonContext.Default.UserItem
                )
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/users/{user}",
            new RouteMetadata(AccessLevel.Admin, "Removes a user and all their sessions, tokens and keys.")
            {
                Response = typeof(UserItem),
            },
            request =>
                ChangeAsync(
                    request,
                    "A user",
                    () =>
                        userOperations.RemoveAsync(
                            GetName(request, "user"),
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        ),
                    UserItemMapper.ToItem,
                    ApiJsonContext.Default.UserItem
                )
        );
        routes.MapRead(
            AccessLevel.Admin,
            StackScopedRoleAccess.None,
            "/v1/roles",
            "Returns all roles, with their permissions and users.",
            (http, _) =>
                Task.FromResult(new ListResponse<UserRoleItem>(ListRoles(http), store.Current.Revision.ToString())),
            ApiJsonContext.Default.ListResponseUserRoleItem
        );
        routes.MapItem(
            AccessLevel.Admin,
            "/v1/roles/{role}",
            "Returns a role.",
            (http, _) =>
                (
                    ListRoles(http).FirstOrDefault(r => RoleGrant.FormatRole(r.Name) == http.GetRouteText("role"))
                        ?? throw ApiProblemFactory.CreateNotFound(
                            $"Role '{http.GetRouteText("role")}' not found. List roles with 'gantry role ls'."
                        ),
                    null
                ),
            ApiJsonContext.Default.UserRoleItem
        );
        routes.MapList(
            AccessLevel.Admin,
            "/v1/groups",
            "Returns user groups, and the roles that they give their members.",
            _ => CreateGroupList(),
            []
        );
        routes.MapMutation(
            HttpMethods.Put,
            "/v1/groups/{group}",
            new RouteMetadata(
                AccessLevel.Admin,
                "Creates a group, or changes its roles and allow rules. With If-Match: *, it must exist."
            )
            {
                Headers = ApiRouteTable.CreationHeaders,
                Request = typeof(PutUserGroupRequest),
                Response = typeof(UserGroupItem),
            },
            request =>
                ChangeAsync(
                    request,
                    "A group",
                    () =>
                        userOperations.StoreGroupAsync(
                            GetName(request, "group"),
                            request.Read(ApiJsonContext.Default.PutUserGroupRequest),
                            request.ExistenceCondition,
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        ),
                    g => UserItemMapper.ToItem(store.Current, g),
                    ApiJsonContext.Default.UserGroupItem
                )
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/groups/{group}",
            new RouteMetadata(AccessLevel.Admin, "Removes a user group. Fails if it still has users.")
            {
                Response = typeof(UserGroupItem),
            },
            request =>
                ChangeAsync(
                    request,
                    "A group",
                    () =>
                        userOperations.RemoveGroupAsync(
                            GetName(request, "group"),
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        ),
                    g => UserItemMapper.ToItem(store.Current, g),
                    ApiJsonContext.Default.UserGroupItem
                )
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

    private static async Task<ApiResponse> ChangeAsync<T, TItem>(
        MutatingApiRequest request,
        string subject,
        Func<ValueTask<ObjectChangeOutcome<T>>> change,
        Func<T, TItem> view,
        JsonTypeInfo<TItem> type
    )
    {
        request.RejectPrecondition(subject);
        return ApiResponse.FromJson(view(ChangeResponseMapper.GetResultOrThrow(await change())), type);
    }

    private static WatchableList<UserItem> CreateUserList() =>
        new(
            state => state.Users.Select(UserItemMapper.ToItem),
            item => item.Name,
            (state, name) => state.FindUser(name) is { } user ? UserItemMapper.ToItem(user) : null,
            (_, change) => change is ObjectChange.Of<User> { Latest: var user } ? [user.Name] : [],
            ApiJsonContext.Default.ListResponseUserItem,
            ApiJsonContext.Default.WatchEventUserItem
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
                },
            ApiJsonContext.Default.ListResponseUserGroupItem,
            ApiJsonContext.Default.WatchEventUserGroupItem
        );
}
