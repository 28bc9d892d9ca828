using Gantry.Manager.Changes;
using Gantry.Manager.Features.Networks;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Standalone;

/// <summary>The API routes that create and remove a network.</summary>
internal sealed class StandaloneNetworkRoutes(StateStore store, TimeProvider time, IdGenerator ids) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/networks",
            new RouteMetadata(AccessLevel.Operate, "Creates a network over all nodes that belongs to no stack.")
            {
                Request = typeof(CreateNetworkRequest),
                Response = typeof(NetworkItem),
            },
            request =>
                ChangeAsync(request, change =>
                    NetworkChanges.Create(change, request.Read(ApiJsonContext.Default.CreateNetworkRequest))
                )
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/networks/{network}",
            new RouteMetadata(
                AccessLevel.Operate,
                "Removes a network that belongs to no stack, and that no service uses."
            )
            {
                Response = typeof(NetworkItem),
            },
            request =>
                ChangeAsync(request, change => NetworkChanges.Remove(change, request.Http.GetRouteText("network")))
        );
    }

    private async Task<ApiResponse> ChangeAsync(MutatingApiRequest request, Func<ChangeContext, Network> apply)
    {
        request.RejectPrecondition("A network");
        var network = await store.UpdateAsync(
            tx => apply(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids)),
            request.IsDryRun,
            request.Aborted
        );
        return ApiResponse.FromJson(
            NetworkItemMapper.ToItem(store.Current, network),
            ApiJsonContext.Default.NetworkItem
        );
    }
}
