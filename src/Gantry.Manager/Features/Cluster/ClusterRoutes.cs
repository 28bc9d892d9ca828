using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster;

/// <summary>The API routes for the cluster settings.</summary>
internal sealed class ClusterRoutes(StateStore store, UpdateClusterSettingsOperation updateCluster) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapItem(
            "/v1/cluster",
            "Returns the cluster settings and the usage of the address pool. The ETag changes with the settings.",
            (_, state) =>
                (
                    ClusterItemMapper.ToItem(state, state.Settings),
                    $"\"{state.GetModifiedRevision(StoredObjectKey.Settings)}\""
                ),
            ApiJsonContext.Default.ClusterItem
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/cluster/update",
            new RouteMetadata(
                AccessLevel.Admin,
                "Updates the scheduling strategy, address pool, heartbeat timeouts, rebalancing mode and lifetime of new node certificates."
            )
            {
                Request = typeof(ClusterUpdateRequest),
                Response = typeof(ClusterItem),
            },
            request => UpdateAsync(request)
        );
    }

    private async Task<ApiResponse> UpdateAsync(MutatingApiRequest request)
    {
        var settings = ChangeResponseMapper.GetResultOrThrow(
            await updateCluster.RunAsync(
                request.Read(ApiJsonContext.Default.ClusterUpdateRequest),
                request.ClusterCondition,
                request.Actor,
                request.IsDryRun,
                request.Aborted
            )
        );
        return ApiResponse.FromJson(
            ClusterItemMapper.ToItem(store.Current, settings),
            ApiJsonContext.Default.ClusterItem
        );
    }
}
