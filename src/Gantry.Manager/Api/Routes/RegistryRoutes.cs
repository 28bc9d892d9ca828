using System.Text.Json;
using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class RegistryRoutes
{
    public static void MapRegistries(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.List("/v1/registries", "Returns the registries for which a login is stored.", _ => WatchableLists.Registries());
        routes.One("/v1/registries/{host}", "Returns the login for a registry, without its password.", Read, ApiJsonContext.Default.RegistryItem);
        routes.Answer(
            HttpMethods.Put,
            "/v1/registries/{host}",
            new RouteMetadata(AccessLevel.Admin, "Checks and stores a registry login. A dry run does not check it.")
            {
                Request = typeof(RegistryLoginRequest),
                Response = typeof(RegistryItem),
                Headers = ApiRouteTable.CreationHeaders,
            },
            request => LoginAsync(api, request));
        routes.Answer(
            HttpMethods.Delete,
            "/v1/registries/{host}",
            new RouteMetadata(AccessLevel.Admin, "Removes the stored login for a registry.") { Response = typeof(RegistryItem), Headers = ApiRouteTable.CreationHeaders },
            request => RemoveAsync(api, request));
    }

    private static (RegistryItem, string?) Read(HttpContext http, Snapshot state)
    {
        var host = http.RouteText("host");
        var item = WatchableLists.Registries().Find(state, host) ?? throw ApiProblemFactory.NotFound($"No login for registry '{host}' found. List logins with 'gantry registry ls'.");
        return (item, $"\"{state.ModifiedAt(StoredObjectKey.OfRegistry(host))}\"");
    }

    private static async Task<ApiResponse> LoginAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var body = request.Read<RegistryLoginRequest>();
        var login = new RegistryLogin(request.Http.RouteText("host"), body.Username, body.Password);
        return Of(await api.Commands.LoginRegistry.RunAsync(login, request.RegistryCondition, request.Actor, request.IsDryRun, request.Aborted));
    }

    private static async Task<ApiResponse> RemoveAsync(ControlApiDependencies api, MutatingApiRequest request) =>
        Of(await api.Commands.RemoveRegistry.RunAsync(
            request.Http.RouteText("host"), request.RegistryCondition, request.Actor, request.IsDryRun, request.Aborted));

    private static ApiResponse Of(ObjectChangeOutcome<StoredRegistryLogin> outcome)
    {
        var registry = ChangeResponseMapper.Done(outcome);
        var item = new RegistryItem(registry.Host, registry.Username, registry.UpdatedAt);
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(item, ApiJsonContext.Default.RegistryItem));
    }
}
