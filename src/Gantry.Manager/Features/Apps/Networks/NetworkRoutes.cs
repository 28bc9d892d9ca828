using Gantry.Client.Routes;
using Gantry.Manager.Transport;

namespace Gantry.Manager.Features.Apps.Networks;

/// <summary>The API routes for networks.</summary>
internal sealed class NetworkRoutes(NodeConnectivityCollector connectivity) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        var networks = NetworkLists.Create();
        routes.MapRead(
            NetworkApi.GetStatus,
            "Returns the current network status of each node: its connections to other nodes, and the container addresses to which it routes the traffic for each service.",
            (http, ct) => connectivity.ReadAsync(http.GetQueryText("service"), ct),
            ("service", "Only report problems of this service (full name), and problems that affect whole nodes.")
        );
        routes.MapList(NetworkApi.List, "Returns the networks of the cluster.", _ => networks);
        routes.MapItem(
            NetworkApi.Get,
            "Returns the network with this full name, for example shop_default.",
            (http, state) =>
                (
                    networks.Find(state, http.GetRouteText("network"))
                        ?? throw ApiProblemFactory.CreateFullNameNotFound("network", http.GetRouteText("network")),
                    null
                )
        );
    }
}
