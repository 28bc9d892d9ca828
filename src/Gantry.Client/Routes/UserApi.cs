using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for users, groups, roles and credentials.</summary>
public static class UserApi
{
    public static ApiRoute<ListResponse<UserItem>> List => new(HttpMethod.Get, "/v1/users");
    public static ApiRoute<UserItem> Get => new(HttpMethod.Get, "/v1/users/{user}");
    public static ApiRoute<PutUserRequest, UserItem> Put => new(HttpMethod.Put, "/v1/users/{user}");
    public static ApiRoute<UserItem> Remove => new(HttpMethod.Delete, "/v1/users/{user}");
    public static ApiRoute<ListResponse<UserRoleItem>> ListRoles => new(HttpMethod.Get, "/v1/roles");
    public static ApiRoute<UserRoleItem> GetRole => new(HttpMethod.Get, "/v1/roles/{role}");
    public static ApiRoute<ListResponse<UserGroupItem>> ListGroups => new(HttpMethod.Get, "/v1/groups");
    public static ApiRoute<PutUserGroupRequest, UserGroupItem> PutGroup => new(HttpMethod.Put, "/v1/groups/{group}");
    public static ApiRoute<UserGroupItem> RemoveGroup => new(HttpMethod.Delete, "/v1/groups/{group}");
    public static ApiRoute<ListResponse<UserCredentialItem>> ListCredentials => new(HttpMethod.Get, "/v1/credentials");
    public static ApiRoute<CreateCredentialRequest, NewCredential> CreateCredential =>
        new(HttpMethod.Post, "/v1/credentials");
    public static ApiRoute<UserCredentialItem> RevokeCredential =>
        new(HttpMethod.Delete, "/v1/credentials/{credential}");
}
