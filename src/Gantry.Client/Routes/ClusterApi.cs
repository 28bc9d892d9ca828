using System.Net.WebSockets;
using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for the cluster as a whole.</summary>
public static class ClusterApi
{
    public static ApiRoute<ClusterItem> Get => new(HttpMethod.Get, "/v1/cluster");
    public static ApiRoute<ClusterUpdateRequest, ClusterItem> Update => new(HttpMethod.Post, "/v1/cluster/update");
    public static ApiRoute<ClusterStatus> GetStatus => new(HttpMethod.Get, "/v1/cluster/status");
    public static ApiRoute<ServerStatus> GetServer => new(HttpMethod.Get, "/v1/system");
    public static ApiRoute<ListResponse<Condition>> ListConditions => new(HttpMethod.Get, "/v1/conditions");
    public static ApiRoute<RebalanceRequest, RebalanceResponse> Rebalance => new(HttpMethod.Post, "/v1/rebalance");
    public static ApiRoute<CaItem> GetCa => new(HttpMethod.Get, "/v1/ca");
    public static ApiRoute<CaRotateRequest, CaItem> RotateCa => new(HttpMethod.Post, "/v1/ca/rotate");
    public static ApiRoute<ManagerSelection, ManagerSelection> Promote => new(HttpMethod.Post, "/v1/cluster/promote");
    public static ApiRoute<ManagerSelection, ManagerSelection> Demote => new(HttpMethod.Post, "/v1/cluster/demote");
    public static ApiRoute<ManagerSelection, ManagerSelection> TransferLeader =>
        new(HttpMethod.Post, "/v1/cluster/transfer-leader");
    public static ApiRoute<NoContent> Recover => new(HttpMethod.Post, "/v1/cluster/recover");
    public static ApiRoute<UpgradeStatus> GetUpgrade => new(HttpMethod.Get, "/v1/cluster/upgrade");
    public static ApiRoute<StartUpgradeRequest, UpgradeStatus> StartUpgrade =>
        new(HttpMethod.Post, "/v1/cluster/upgrade");
    public static ApiRoute<WebSocket> UploadBinary => new(HttpMethod.Get, "/v1/cluster/upgrade/binary");
}
