using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>The API routes for the cluster CA.</summary>
internal sealed class CaRoutes(StateStore store, ClusterCertificateAuthority authority, RotateCaOperation rotateCa)
    : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapItem(
            ClusterApi.GetCa,
            "Returns the cluster's CA and, during a rotation, the nodes that still use the old CA. To rotate the CA, send this response's ETag in If-Match.",
            (_, state) =>
                (
                    CaItemMapper.ToItem(state, state.Settings, authority),
                    $"\"{state.GetModifiedRevision(StoredObjectKey.Settings)}\""
                )
        );
        routes.MapMutation(
            ClusterApi.RotateCa,
            new RouteMetadata(
                AccessLevel.Admin,
                "Replaces the cluster's CA with a new one. Both CAs are accepted until every node uses the new one, or until you end the rotation with another request that sets finish to true. If-Match takes the ETag of /v1/cluster."
            ),
            RotateAsync
        );
    }

    private async Task<CaItem> RotateAsync(MutatingApiRequest<CaRotateRequest> request)
    {
        var settings = await rotateCa.RunAsync(
            request.ReadBody(),
            request.ClusterCondition,
            request.Context,
            request.Aborted
        );
        return CaItemMapper.ToItem(store.Current, settings, authority);
    }
}
