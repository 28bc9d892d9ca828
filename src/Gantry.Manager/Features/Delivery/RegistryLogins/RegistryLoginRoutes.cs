using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Store;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Registries;
using Gantry.Model.Stacks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Delivery.RegistryLogins;

/// <summary>The API routes for registry logins.</summary>
internal sealed class RegistryLoginRoutes(
    StoreRegistryLoginOperation loginRegistry,
    RemoveRegistryLoginOperation removeRegistry
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(RegistryLoginApi.List, "Returns the registries for which a login is stored.", _ =>
            RegistryLoginLists.Create()
        );
        routes.MapItem(RegistryLoginApi.Get, "Returns the login for a registry, without its password.", Read);
        routes.MapMutation(
            RegistryLoginApi.Put,
            new RouteMetadata(AccessLevel.Admin, "Checks and stores a registry login. A dry run does not check it.")
            {
                Headers = ApiRouteTable.CreationHeaders,
            },
            LogInAsync
        );
        routes.MapMutation(
            RegistryLoginApi.Remove,
            new RouteMetadata(AccessLevel.Admin, "Removes the stored login for a registry.")
            {
                Headers = ApiRouteTable.CreationHeaders,
            },
            RemoveAsync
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

    private async Task<RegistryItem> LogInAsync(MutatingApiRequest<RegistryLoginRequest> request)
    {
        var body = request.ReadBody();
        var login = new RegistryLogin(request.Http.GetRouteText("host"), body.Username, body.Password);
        return RegistryLoginItemMapper.ToItem(
            await loginRegistry.RunAsync(login, body.Labels, GetPrecondition(request), request.Context, request.Aborted)
        );
    }

    private async Task<RegistryItem> RemoveAsync(MutatingApiRequest request) =>
        RegistryLoginItemMapper.ToItem(
            await removeRegistry.RunAsync(
                request.Http.GetRouteText("host"),
                GetPrecondition(request),
                request.Context,
                request.Aborted
            )
        );

    private static RegistryLoginEtagPrecondition GetPrecondition(MutatingApiRequest request) =>
        new(request.GetExpectedRevision("registry"), request.MustBeNew);
}
