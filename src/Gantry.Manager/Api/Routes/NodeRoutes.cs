using System.Text.Json;
using Gantry.Manager.Api.Views;
using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class NodeRoutes
{
    public static void MapNodes(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.List("/v1/nodes", "Returns all nodes.", _ => WatchableLists.Nodes(api.System.NodeId, api.Usages));
        routes.One(
            "/v1/nodes/{node}",
            "Returns a node. The ETag changes when the availability or labels of the node change.",
            (http, state) => Tagged(api, state, state.NodeNamed(http.RouteText("node"))),
            ApiJsonContext.Default.NodeItem);
        routes.List(
            "/v1/nodes/{node}/leaving",
            "Returns the tasks that still have to move off a draining node, and why they have not moved yet. Empty when all of them have been replaced and the node can be removed.",
            http => WatchableLists.Leaving(api.Store.Current.NodeNamed(http.RouteText("node")).Id),
            [404, 409]);
        routes.Answer(
            HttpMethods.Post,
            "/v1/nodes/{node}/update",
            new RouteMetadata(AccessLevel.Operate, "Updates a node's availability and labels.") { Request = typeof(NodeUpdateRequest), Response = typeof(NodeItem) },
            request => UpdateAsync(api, request));
        routes.Answer(
            HttpMethods.Post,
            "/v1/nodes/{node}/declare-lost",
            new RouteMetadata(AccessLevel.Operate, "Marks an unreachable node as down immediately, so that its tasks are replaced on other nodes.") { Response = typeof(NodeItem) },
            async request => Shown(api, ChangeResponseMapper.Done(await api.Commands.DeclareNodeLost.RunAsync(
                Asked(api, request), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted))));
        routes.Answer(
            HttpMethods.Delete,
            "/v1/nodes/{node}",
            new RouteMetadata(AccessLevel.Operate, "Removes a node and revokes its certificate. The node must be down, or drained and without tasks.")
            {
                Query = [("force", "If true, removes the node even if it runs tasks or has the only copy of a volume's data.")],
                Response = typeof(NodeItem),
            },
            async request => Shown(api, ChangeResponseMapper.Done(await api.Commands.RemoveNode.RunAsync(
                Asked(api, request), request.Http.QueryFlag("force"), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted))));
    }

    private static (NodeItem, string?) Tagged(ControlApiDependencies api, Snapshot state, Node node) =>
        (NodeItemMapper.Of(state, node, api.System.NodeId(), api.Usages), $"\"{NodeEtagPrecondition.TagOf(node)}\"");

    private static async Task<ApiResponse> UpdateAsync(ControlApiDependencies api, MutatingApiRequest request) => Shown(api, ChangeResponseMapper.Done(
        await api.Commands.UpdateNode.RunAsync(
            Asked(api, request), request.Read<NodeUpdateRequest>(), request.NodeCondition, request.Actor, request.IsDryRun, request.Aborted)));

    private static NodeId Asked(ControlApiDependencies api, MutatingApiRequest request) => api.Store.Current.NodeNamed(request.Http.RouteText("node")).Id;

    private static ApiResponse Shown(ControlApiDependencies api, Node node) =>
        new(200, JsonSerializer.SerializeToUtf8Bytes(NodeItemMapper.Of(api.Store.Current, node, api.System.NodeId(), api.Usages), ApiJsonContext.Default.NodeItem));
}

internal static class JoinTokenRoutes
{
    public static void MapJoinTokens(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.List("/v1/join-tokens", "Returns all join tokens, without the text that machines need to join.", _ => WatchableLists.JoinTokens(api.Time));
        routes.Answer(
            HttpMethods.Post,
            "/v1/join-tokens",
            new RouteMetadata(AccessLevel.Admin, "Creates a join token. The complete token is only included in this response.") { Request = typeof(CreateJoinTokenRequest), Response = typeof(NewJoinToken) },
            request => CreateAsync(api, request));
        routes.Answer(
            HttpMethods.Delete,
            "/v1/join-tokens/{joinToken}",
            new RouteMetadata(AccessLevel.Admin, "Revokes a join token. Machines that have already joined stay in the cluster.") { Response = typeof(JoinTokenItem) },
            request => RevokeAsync(api, request));
    }

    private static async Task<ApiResponse> CreateAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var asked = request.Read<CreateJoinTokenRequest>();
        var (token, text) = ChangeResponseMapper.Done(await api.Commands.JoinTokens.CreateAsync(
            asked.Role, TimeSpan.FromSeconds(asked.LifeSeconds), asked.Uses, request.JoinTokenCondition, request.Actor, request.IsDryRun, request.Aborted));
        var made = new NewJoinToken(JoinTokenItemMapper.Of(token, api.Time.GetUtcNow()), text.ToString(), api.Managers());
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(made, ApiJsonContext.Default.NewJoinToken));
    }

    private static async Task<ApiResponse> RevokeAsync(ControlApiDependencies api, MutatingApiRequest request)
    {
        var id = api.Store.Current.JoinTokenNamed(request.Http.RouteText("joinToken")).Id;
        var token = ChangeResponseMapper.Done(await api.Commands.JoinTokens.RevokeAsync(id, request.JoinTokenCondition, request.Actor, request.IsDryRun, request.Aborted));
        return new ApiResponse(200, JsonSerializer.SerializeToUtf8Bytes(JoinTokenItemMapper.Of(token, api.Time.GetUtcNow()), ApiJsonContext.Default.JoinTokenItem));
    }
}
