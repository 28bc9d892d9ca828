using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.RegistryLogins;

/// <summary>The API routes for registry logins.</summary>
internal sealed class RegistryLoginRoutes(
    StoreRegistryLoginOperation loginRegistry,
    RemoveRegistryLoginOperation removeRegistry
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList("/v1/registries", "Returns the registries for which a login is stored.", _ =>
            RegistryLoginLists.Create()
        );
        routes.MapItem(
            "/v1/registries/{host}",
            "Returns the login for a registry, without its password.",
            Read,
            ApiJsonContext.Default.RegistryItem
        );
        routes.MapMutation(
            HttpMethods.Put,
            "/v1/registries/{host}",
            new RouteMetadata(AccessLevel.Admin, "Checks and stores a registry login. A dry run does not check it.")
            {
                Request = typeof(RegistryLoginRequest),
                Response = typeof(RegistryItem),
                Headers = ApiRouteTable.CreationHeaders,
            },
            request => LogInAsync(request)
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/registries/{host}",
            new RouteMetadata(AccessLevel.Admin, "Removes the stored login for a registry.")
            {
                Response = typeof(RegistryItem),
                Headers = ApiRouteTable.CreationHeaders,
            },
            request => RemoveAsync(request)
        );
    }

    private static (RegistryItem, string?) Read(HttpContext http, Snapshot state)
    {
        var host = http.GetRouteText("host");
        var item = RegistryLoginLists.Create().Find(state, host)
            ?? throw ApiProblemFactory.CreateNotFound(
                $"No login for registry '{host}' found. List logins with 'gantry registry ls'."
            );
        return (item, $"\"{state.GetModifiedRevision(StoredObjectKey.FromName<StoredRegistryLogin>(host))}\"");
    }

    private async Task<ApiResponse> LogInAsync(MutatingApiRequest request)
    {
        var body = request.Read(ApiJsonContext.Default.RegistryLoginRequest);
        var login = new RegistryLogin(request.Http.GetRouteText("host"), body.Username, body.Password);
        return ToResponse(
            await loginRegistry.RunAsync(
                login,
                body.Labels,
                GetPrecondition(request),
                request.Actor,
                request.IsDryRun,
                request.Aborted
            )
        );
    }

    private async Task<ApiResponse> RemoveAsync(MutatingApiRequest request) =>
        ToResponse(
            await removeRegistry.RunAsync(
                request.Http.GetRouteText("host"),
                GetPrecondition(request),
                request.Actor,
                request.IsDryRun,
                request.Aborted
            )
        );

    private static ApiResponse ToResponse(ObjectChangeOutcome<StoredRegistryLogin> outcome) =>
        ApiResponse.FromJson(
            RegistryLoginItemMapper.ToItem(ChangeResponseMapper.GetResultOrThrow(outcome)),
            ApiJsonContext.Default.RegistryItem
        );

    private static RegistryLoginEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.GetExpectedRevision("registry"), request.MustBeNew);
}
