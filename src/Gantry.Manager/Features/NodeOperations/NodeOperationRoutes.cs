using System.Globalization;
using Gantry.Manager.Changes;
using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.NodeOperations;

/// <summary>The API routes for node operations and reboots.</summary>
internal sealed class NodeOperationRoutes(StateStore store, IdGenerator ids, TimeProvider time) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            AccessLevel.Admin,
            "/v1/operations",
            "Returns the node operations that are in progress, and the last 200 that have ended.",
            http => CreateList(http.GetQueryNumber("batch", int.MaxValue)),
            [],
            ("batch", "Only the operations of one request: the ID of its first operation.")
        );
        routes.MapItem(
            AccessLevel.Admin,
            "/v1/operations/{operation}",
            "Returns one node operation, with its output.",
            (http, state) => (state.ToItem(Get(state, http)), null),
            ApiJsonContext.Default.NodeOperationItem
        );
        MapChange(
            routes,
            "retry",
            "Queues a failed or cancelled operation again, with the others of its request that did not succeed.",
            NodeOperationTransitions.Retry
        );
        MapChange(
            routes,
            "cancel",
            "Stops an operation. What it has done so far stays.",
            NodeOperationTransitions.Cancel
        );
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/nodes/{node}/reboot",
            new RouteMetadata(
                AccessLevel.Admin,
                "Queues an operation that drains a node, reboots it, and makes it available again."
            )
            {
                Request = typeof(RebootRequest),
                Response = typeof(NodeOperationItem),
                NeedsCurrentState = true,
            },
            request =>
                ChangeAsync(request, change =>
                    RebootHandler.Enqueue(
                        change,
                        change.Tx.State.ResolveNode(request.Http.GetRouteText("node")),
                        request.Read(ApiJsonContext.Default.RebootRequest).Force
                    )
                )
        );
    }

    private static NodeOperation Get(Snapshot state, HttpContext http) =>
        Find(state, http.GetRouteText("operation"))
        ?? throw ApiProblemFactory.CreateNotFound(
            $"Operation '{http.GetRouteText("operation")}' not found. List operations with 'gantry operation ls'."
        );

    private static NodeOperation? Find(Snapshot state, string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
            ? state.FindOperation(id)
            : null;

    private static WatchableList<NodeOperationItem> CreateList(int? batch) =>
        new(
            state =>
                state
                    .GetAll<NodeOperation>()
                    .Where(operation => operation.Batch == (batch ?? operation.Batch))
                    .Select(state.ToItem),
            item => $"{item.Id}",
            (state, id) =>
                Find(state, id) is { } operation && operation.Batch == (batch ?? operation.Batch)
                    ? state.ToItem(operation)
                    : null,
            FindTouched,
            ApiJsonContext.Default.ListResponseNodeOperationItem,
            ApiJsonContext.Default.WatchEventNodeOperationItem
        );

    // What an operation waits for depends on its node and on other operations.
    private static IEnumerable<string> FindTouched(Snapshot state, ObjectChange change) =>
        change is ObjectChange.Of<NodeOperation> or ObjectChange.Of<Node>
            ? state
                .GetAll<NodeOperation>()
                .Where(operation => operation.IsActive)
                .Concat(change is ObjectChange.Of<NodeOperation> { Latest: var changed } ? [changed] : [])
                .Select(operation => $"{operation.Id}")
            : [];

    private void MapChange(
        ApiRouteTable routes,
        string verb,
        string summary,
        Action<ChangeContext, NodeOperation> apply
    ) =>
        routes.MapMutation(
            HttpMethods.Post,
            $"/v1/operations/{{operation}}/{verb}",
            new RouteMetadata(AccessLevel.Admin, summary) { Response = typeof(NodeOperationItem) },
            request => ChangeAsync(request, change =>
                {
                    apply(change, Get(change.Tx.State, request.Http));
                    return Get(change.Tx.State, request.Http);
                })
        );

    private async Task<ApiResponse> ChangeAsync(MutatingApiRequest request, Func<ChangeContext, NodeOperation> apply)
    {
        request.RejectPrecondition("An operation");
        var item = await store.UpdateAsync(
            tx =>
            {
                var operation = apply(new ChangeContext(tx, request.Actor, time.GetUtcNow(), ids));
                return tx.State.ToItem(operation);
            },
            request.IsDryRun,
            request.Aborted
        );
        return ApiResponse.FromJson(item, ApiJsonContext.Default.NodeOperationItem);
    }
}
