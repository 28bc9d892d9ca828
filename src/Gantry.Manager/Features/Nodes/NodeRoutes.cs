using Gantry.Manager.Changes;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Nodes;

/// <summary>The API routes for nodes.</summary>
internal sealed class NodeRoutes(
    StateStore store,
    ServerRuntimeStatus server,
    NodeResourceUsageCache usages,
    DeclareNodeLostOperation declareNodeLost,
    RemoveNodeOperation removeNode,
    UpdateNodeSettingsOperation updateNode
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList("/v1/nodes", "Returns all nodes.", http =>
            NodeLists.Create(() => FindCurrentNode(http), usages)
        );
        routes.MapItem(
            "/v1/nodes/{node}",
            "Returns a node. The ETag changes when the availability or labels of the node change.",
            (http, state) => ToItemWithETag(http, state, state.ResolveNode(http.GetRouteText("node"))),
            ApiJsonContext.Default.NodeItem
        );
        routes.MapList(
            "/v1/nodes/{node}/leaving",
            "Returns the tasks that still have to move off a draining node, and why they have not moved yet. Empty when all of them have been replaced and the node can be removed.",
            http => NodeLists.CreateDrainList(store.Current.ResolveNode(http.GetRouteText("node")).Id),
            [404, 409]
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/nodes/{node}/update",
            new RouteMetadata(AccessLevel.Operate, "Updates a node's availability and labels.")
            {
                Request = typeof(NodeUpdateRequest),
                Response = typeof(NodeItem),
            },
            request => UpdateAsync(request)
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/nodes/{node}/declare-lost",
            new RouteMetadata(
                AccessLevel.Operate,
                "Marks an unreachable node as down immediately, so that its tasks are replaced on other nodes."
            )
            {
                Response = typeof(NodeItem),
            },
            async request =>
                ToResponse(
                    request,
                    ChangeResponseMapper.GetResultOrThrow(
                        await declareNodeLost.RunAsync(
                            ResolveNodeId(request),
                            GetPrecondition(request),
                            request.Actor,
                            request.IsDryRun,
                            request.Aborted
                        )
                    )
                )
        );
        routes.MapMutation(
            HttpMethods.Delete,
            "/v1/nodes/{node}",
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
                Response = typeof(NodeItem),
            },
            request => RemoveAsync(request)
        );
    }

    private (NodeItem, string?) ToItemWithETag(HttpContext http, Snapshot state, Node node) =>
        (
            NodeItemMapper.ToItem(state, node, FindCurrentNode(http), usages),
            $"\"{NodeEtagPrecondition.GetETag(node)}\""
        );

    private async Task<ApiResponse> UpdateAsync(MutatingApiRequest request) =>
        ToResponse(
            request,
            ChangeResponseMapper.GetResultOrThrow(
                await updateNode.RunAsync(
                    ResolveNodeId(request),
                    request.Read(ApiJsonContext.Default.NodeUpdateRequest),
                    GetPrecondition(request),
                    request.Actor,
                    request.IsDryRun,
                    request.Aborted
                )
            ),
            [.. QuorumGroup.FindPlacementWarnings(store.Current)]
        );

    private async Task<ApiResponse> RemoveAsync(MutatingApiRequest request)
    {
        var before = store.Current;
        var node = ChangeResponseMapper.GetResultOrThrow(
            await removeNode.RunAsync(
                ResolveNodeId(request),
                request.Http.GetQueryFlag("force"),
                GetPrecondition(request),
                request.Actor,
                request.IsDryRun,
                request.Aborted
            )
        );
        return ToResponse(request, node, [.. RemoveNodeOperation.FindWarnings(before, node)]);
    }

    private NodeId? FindCurrentNode(HttpContext http) =>
        http.Features.Get<ForwardedByFeature>()?.Node ?? server.NodeId();

    private NodeId ResolveNodeId(MutatingApiRequest request) =>
        store.Current.ResolveNode(request.Http.GetRouteText("node")).Id;

    private ApiResponse ToResponse(MutatingApiRequest request, Node node, List<string>? warnings = null) =>
        ApiResponse.FromJson(
            NodeItemMapper.ToItem(store.Current, node, FindCurrentNode(request.Http), usages) with
            {
                Warnings = warnings is [] ? null : warnings,
            },
            ApiJsonContext.Default.NodeItem
        );

    private static NodeEtagPrecondition GetPrecondition(MutatingApiRequest request) => new(request.IfMatch);
}
