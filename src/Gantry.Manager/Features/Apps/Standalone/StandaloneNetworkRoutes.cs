using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Networks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Networks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>The API routes that create and remove a network.</summary>
internal sealed class StandaloneNetworkRoutes(StateStore store, TimeProvider time, IdGenerator ids) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            NetworkApi.Create,
            new RouteMetadata(AccessLevel.Operate, "Creates a network over all nodes that belongs to no stack."),
            request =>
                ChangeAsync(
                    request,
                    change => NetworkChanges.Create(change, request.ReadBody()),
                    name => ChangeReview.Harmless($"Network {name} is created. It belongs to no stack.")
                )
        );
        routes.MapMutation(
            NetworkApi.Remove,
            new RouteMetadata(
                AccessLevel.Operate,
                "Removes a network that belongs to no stack, and that no service uses."
            ),
            request =>
                ChangeAsync(
                    request,
                    change => NetworkChanges.Remove(change, request.Http.GetRouteText("network")),
                    name =>
                        ChangeReview.Disruptive(
                            $"Network {name} is removed. No service uses it now, but a stack that names it cannot be deployed until it is created again."
                        )
                )
        );
    }

    private async Task<NetworkItem> ChangeAsync(
        MutatingApiRequest request,
        Func<ChangeContext, Network> apply,
        Func<string, ChangeReview> review
    )
    {
        request.RejectPrecondition("A network");
        var network = await store.UpdateAsync(
            tx => apply(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids)),
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(review(network.Spec.Name));
        return NetworkItemMapper.ToItem(store.Current, network);
    }
}
