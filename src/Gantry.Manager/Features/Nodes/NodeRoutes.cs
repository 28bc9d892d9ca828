using System.Text.Json;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Nodes;

/// <summary>The API routes for nodes.</summary>
internal sealed class NodeRoutes(ControlApiDependencies api, DeclareNodeLostOperation declareNodeLost, RemoveNodeOperation removeNode, UpdateNodeSettingsOperation updateNode) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.List("/v1/nodes", "Returns all nodes.", _ => NodeLists.Create(api.System.NodeId, api.Usages));
        routes.One(
            "/v1/nodes/{node}",
            "Returns a node. The ETag changes when the availability or labels of the node change.",
            (http, state) => Tagged(state, state.NodeNamed(http.RouteText("node"))),
            ApiJsonContext.Default.NodeItem);
        routes.List(
            "/v1/nodes/{node}/leaving",
            "Returns the tasks that still have to move off a draining node, and why they have not moved yet. Empty when all of them have been replaced and the node can be removed.",
            http => NodeLists.CreateDrainList(api.Store.Current.NodeNamed(http.RouteText("node")).Id),
            [404, 409]);
        routes.Answer(
            HttpMethods.Post,
            "/v1/nodes/{node}/update",
            new RouteMetadata(AccessLevel.Operate, "Updates a node's availability and labels.") { Request = typeof(NodeUpdateRequest), Response = typeof(NodeItem) },
            request => UpdateAsync(request));
        routes.Answer(
            HttpMethods.Post,
            "/v1/nodes/{node}/declare-lost",
            new RouteMetadata(AccessLevel.Operate, "Marks an unreachable node as down immediately, so that its tasks are replaced on other nodes.") { Response = typeof(NodeItem) },
            async request => Shown(ChangeResponseMapper.Done(await declareNodeLost.RunAsync(
                Asked(request), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted))));
        routes.Answer(
            HttpMethods.Delete,
            "/v1/nodes/{node}",
            new RouteMetadata(AccessLevel.Operate, "Removes a node and revokes its certificate. The node must be down, or drained and without tasks.")
            {
                Query = [("force", "If true, removes the node even if it runs tasks or has the only copy of a volume's data.")],
                Response = typeof(NodeItem),
            },
            async request => Shown(ChangeResponseMapper.Done(await removeNode.RunAsync(
                Asked(request), request.Http.QueryFlag("force"), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted))));
    }

    private (NodeItem, string?) Tagged(Snapshot state, Node node) =>
        (NodeItemMapper.Of(state, node, api.System.NodeId(), api.Usages), $"\"{NodeEtagPrecondition.TagOf(node)}\"");

    private async Task<ApiResponse> UpdateAsync(MutatingApiRequest request) => Shown(ChangeResponseMapper.Done(
        await updateNode.RunAsync(
            Asked(request), request.Read<NodeUpdateRequest>(), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted)));

    private NodeId Asked(MutatingApiRequest request) => api.Store.Current.NodeNamed(request.Http.RouteText("node")).Id;

    private ApiResponse Shown(Node node) =>
        new(200, JsonSerializer.SerializeToUtf8Bytes(NodeItemMapper.Of(api.Store.Current, node, api.System.NodeId(), api.Usages), ApiJsonContext.Default.NodeItem));
}
