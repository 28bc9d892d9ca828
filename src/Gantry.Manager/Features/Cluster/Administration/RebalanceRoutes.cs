using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Orchestration.Planning.Rebalancing;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Administration;

/// <summary>The API routes for rebalancing.</summary>
internal sealed class RebalanceRoutes(StateStore store, RebalanceTasksOperation rebalance) : IApiRoutes
{
    public void Map(ApiRouteTable routes) =>
        routes.MapMutation(
            ClusterApi.Rebalance,
            new RouteMetadata(
                AccessLevel.Admin,
                "Distributes running tasks more evenly over the nodes by moving a few of them, and returns all moves in progress. If-Match takes the ETag of /v1/cluster."
            ),
            RebalanceAsync
        );

    private async Task<RebalanceResponse> RebalanceAsync(MutatingApiRequest<RebalanceRequest> request)
    {
        var plan = await rebalance.RunAsync(
            request.ReadBody(),
            request.ClusterCondition,
            request.Context,
            request.Aborted
        );
        List<RebalanceMove> moves =
        [
            .. plan.UnderWay.Select(m => ToItem(m, isUnderWay: true)),
            .. plan.Moves.Select(m => ToItem(m, isUnderWay: false)),
        ];
        return new RebalanceResponse(
            moves,
            $"{store.Current.Revision}",
            [.. QuorumGroup.FindPlacementWarnings(store.Current)]
        );
    }

    private static RebalanceMove ToItem(PlannedMove move, bool isUnderWay) =>
        new(move.Task.Id, move.Task.Name, move.From.Name, move.To.Name, move.Why, isUnderWay);
}
