using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Usage;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>The API routes for nodes.</summary>
internal sealed class NodeRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    NodeResourceUsageCache usages,
    TimeProvider time,
    DeclareNodeLostOperation declareNodeLost,
    RemoveNodeOperation removeNode,
    UpdateNodeSettingsOperation updateNode
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(NodeApi.List, "Returns all nodes.", http =>
            NodeLists.Create(() => FindCurrentNode(http), usages)
        );
        routes.MapItem(
            NodeApi.Get,
            "Returns a node. The ETag changes when the availability or labels of the node change.",
            (http, state) => ToItemWithETag(http, state, state.ResolveNode(http.GetRouteText("node")))
        );
        routes.MapList(
            NodeApi.ListDrainBlockers,
            "Returns the tasks that still have to move off a draining node, and why they have not moved yet. Empty when all of them have been replaced and the node can be removed.",
            http => NodeLists.CreateDrainList(store.Current.ResolveNode(http.GetRouteText("node")).Id),
            [404, 409]
        );
        routes.MapRead(
            AccessLevel.Operate,
            StackScopedRoleAccess.None,
            NodeApi.GetDrainProgress,
            "Returns how far the drain of a node has come, for a person.",
            (http, _) =>
                Task.FromResult(
                    DrainProgressMapper.ToProgress(store.Current, store.Current.ResolveNode(http.GetRouteText("node")))
                )
        );
        routes.MapMutation(
            NodeApi.Update,
            new RouteMetadata(AccessLevel.Operate, "Updates a node's availability and labels."),
            UpdateAsync
        );
        routes.MapMutation(
            NodeApi.DeclareLost,
            new RouteMetadata(
                AccessLevel.Operate,
                "Marks an unreachable node as down immediately, so that its tasks are replaced on other nodes."
            ),
            DeclareLostAsync
        );
        routes.MapMutation(
            NodeApi.Remove,
            new RouteMetadata(
                AccessLevel.Operate,
                "Removes a node and revokes its certificate. The node must be down, or drained and without tasks."
            )
            {
                Query =
                [
                    (
                        "force",
                        "If true, removes the node even if it runs tasks or has the only copy of a volume's data."
                    ),
                ],
            },
            RemoveAsync
        );
    }

    private (NodeItem, string?) ToItemWithETag(HttpContext http, Snapshot state, Node node) =>
        (
            NodeItemMapper.ToItem(state, node, FindCurrentNode(http), usages),
            $"\"{NodeEtagPrecondition.GetETag(node)}\""
        );

    private async Task<NodeItem> UpdateAsync(MutatingApiRequest<NodeUpdateRequest> request)
    {
        var (id, update) = (ResolveNodeId(request), request.ReadBody());
        var node = await updateNode.RunAsync(id, update, GetPrecondition(request), request.Context, request.Aborted);
        if (request.WantsReview)
            request.Announce(NodeReviews.ForUpdate(store.Current, node, time.GetUtcNow()));
        if (update.Availability == NodeAvailability.Drain)
            request.ReportProgressAt(NodeApi.GetDrainProgress.Bind($"{id}"));
        return ToResponse(request, node, [.. QuorumGroup.FindPlacementWarnings(store.Current)]);
    }

    private async Task<NodeItem> DeclareLostAsync(MutatingApiRequest request)
    {
        var node = await declareNodeLost.RunAsync(
            ResolveNodeId(request),
            GetPrecondition(request),
            request.Context,
            request.Aborted
        );
        request.Announce(NodeReviews.ForLoss(store.Current, node));
        return ToResponse(request, node);
    }

    private async Task<NodeItem> RemoveAsync(MutatingApiRequest request)
    {
        var before = store.Current;
        var node = await removeNode.RunAsync(
            ResolveNodeId(request),
            request.Http.GetQueryFlag("force"),
            GetPrecondition(request),
            request.Context,
            request.Aborted
        );
        if (request.WantsReview)
            request.Announce(NodeReviews.ForRemoval(before, node));
        return ToResponse(request, node, [.. RemoveNodeOperation.FindWarnings(before, node)]);
    }

    private NodeId? FindCurrentNode(HttpContext http) =>
        http.Features.Get<ForwardedByFeature>()?.Node ?? server.NodeId();

    private NodeId ResolveNodeId(MutatingApiRequest request) =>
        store.Current.ResolveNode(request.Http.GetRouteText("node")).Id;

    private NodeItem ToResponse(MutatingApiRequest request, Node node, List<string>? warnings = null) =>
        NodeItemMapper.ToItem(store.Current, node, FindCurrentNode(request.Http), usages) with
        {
            Warnings = warnings is [] ? null : warnings,
        };

    private static NodeEtagPrecondition GetPrecondition(MutatingApiRequest request) => new(request.IfMatch);
}
