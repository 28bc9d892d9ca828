using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for logins to registries.</summary>
public static class RegistryLoginApi
{
    public static ApiRoute<ListResponse<RegistryItem>> List => new(HttpMethod.Get, "/v1/registries");
    public static ApiRoute<RegistryItem> Get => new(HttpMethod.Get, "/v1/registries/{host}");
    public static ApiRoute<RegistryLoginRequest, RegistryItem> Put => new(HttpMethod.Put, "/v1/registries/{host}");
    public static ApiRoute<RegistryItem> Remove => new(HttpMethod.Delete, "/v1/registries/{host}");
}
