using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for networks.</summary>
public static class NetworkApi
{
    public static ApiRoute<ListResponse<NetworkItem>> List => new(HttpMethod.Get, "/v1/networks");
    public static ApiRoute<NetworkItem> Get => new(HttpMethod.Get, "/v1/networks/{network}");
    public static ApiRoute<CreateNetworkRequest, NetworkItem> Create => new(HttpMethod.Post, "/v1/networks");
    public static ApiRoute<NetworkItem> Remove => new(HttpMethod.Delete, "/v1/networks/{network}");
    public static ApiRoute<ClusterNetworkStatus> GetStatus => new(HttpMethod.Get, "/v1/network-status");
}
