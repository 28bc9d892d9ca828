using System.Text.Json;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Registries;

/// <summary>The API routes for registry logins.</summary>
internal sealed class RegistryRoutes(StoreRegistryLoginOperation loginRegistry, RemoveRegistryLoginOperation removeRegistry) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.List("/v1/registries", "Returns the registries for which a login is stored.", _ => RegistryLists.Create());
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
            request => LoginAsync(request));
        routes.Answer(
            HttpMethods.Delete,
            "/v1/registries/{host}",
            new RouteMetadata(AccessLevel.Admin, "Removes the stored login for a registry.") { Response = typeof(RegistryItem), Headers = ApiRouteTable.CreationHeaders },
            request => RemoveAsync(request));
    }

    private static (RegistryItem, string?) Read(HttpContext http, Snapshot state)
    {
        var host = http.RouteText("host");
        var item = RegistryLists.Create().Find(state, host) ?? throw ApiProblemFactory.NotFound($"No login for registry '{host}' found. List logins with 'gantry registry ls'.");
        return (item, $"\"{state.ModifiedAt(StoredObjectKey.OfRegistry(host))}\"");
    }

    private async Task<ApiResponse> LoginAsync(MutatingApiRequest request)
    {
        var body = request.Read<RegistryLoginRequest>();
        var login = new RegistryLogin(request.Http.RouteText("host"), body.Username, body.Password);
        return Of(await loginRegistry.RunAsync(login, request.RegistryCondition, request.Actor, request.IsDryRun, request.Aborted));
    }

    private async Task<ApiResponse> RemoveAsync(MutatingApiRequest request) =>
        Of(await removeRegistry.RunAsync(
            request.Http.RouteText("host"), request.RegistryCondition, request.Actor, request.IsDryRun, request.Aborted));

    private static ApiResponse Of(ObjectChangeOutcome<StoredRegistryLogin> outcome)
    {
        var registry = ChangeResponseMapper.Done(outcome);
        var item = new RegistryItem(registry.Host, registry.Username, registry.UpdatedAt);
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(item, ApiJsonContext.Default.RegistryItem));
    }
}
