using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>The API routes for the cluster settings.</summary>
internal sealed class ClusterRoutes(StateStore store, UpdateClusterSettingsOperation updateCluster) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapItem(
            ClusterApi.Get,
            "Returns the cluster settings and the usage of the address pool. The ETag changes with the settings.",
            (_, state) =>
                (
                    ClusterItemMapper.ToItem(state, state.Settings),
                    $"\"{state.GetModifiedRevision(StoredObjectKey.Settings)}\""
                )
        );
        routes.MapMutation(
            ClusterApi.Update,
            new RouteMetadata(AccessLevel.Admin, "Updates the settings that the request names, and keeps the others."),
            UpdateAsync
        );
    }

    private async Task<ClusterItem> UpdateAsync(MutatingApiRequest<ClusterUpdateRequest> request)
    {
        var settings = await updateCluster.RunAsync(
            request.ReadBody(),
            request.ClusterCondition,
            request.Context,
            request.Aborted
        );
        return ClusterItemMapper.ToItem(store.Current, settings);
    }
}
