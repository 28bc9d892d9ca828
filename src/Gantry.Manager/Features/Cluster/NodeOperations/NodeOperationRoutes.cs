using System.Globalization;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Nodes;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>The API routes for node operations and reboots.</summary>
internal sealed class NodeOperationRoutes(StateStore store, IdGenerator ids, TimeProvider time) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            AccessLevel.Operate,
            OperationApi.List,
            "Returns the operations that are in progress, and the last 200 that have ended. Operators get only those that move, back up or restore data.",
            http => CreateList(http.Caller, http.GetQueryNumber("batch", int.MaxValue)),
            [],
            ("batch", "Only the operations of one request: the ID of its first operation.")
        );
        routes.MapItem(
            AccessLevel.Operate,
            OperationApi.Get,
            "Returns one node operation, with its output.",
            (http, state) => (state.ToItem(Get(state, http)), null)
        );
        routes.MapRead(
            AccessLevel.Operate,
            StackScopedRoleAccess.Any,
            OperationApi.GetProgress,
            "Returns how far an operation has come, with the others of its request.",
            (http, _) => Task.FromResult(ReadProgress(store.Current, http))
        );
        MapChange(
            routes,
            OperationApi.Retry,
            "Queues a failed or cancelled operation again, with the others of its request that did not succeed.",
            NodeOperationTransitions.Retry,
            AnnounceRetry
        );
        MapChange(
            routes,
            OperationApi.Cancel,
            "Stops an operation. What it has done so far stays.",
            NodeOperationTransitions.Cancel,
            AnnounceCancel
        );
        routes.MapMutation(
            NodeApi.Reboot,
            new RouteMetadata(
                AccessLevel.Admin,
                "Queues an operation that drains a node, reboots it, and makes it available again."
            )
            {
                NeedsCurrentState = true,
            },
            RebootAsync
        );
    }

    private async Task<NodeOperationItem> RebootAsync(MutatingApiRequest<RebootRequest> request)
    {
        var (state, name, force) = (store.Current, request.Http.GetRouteText("node"), request.ReadBody().Force);
        var item = await ChangeAsync(request, change =>
            RebootHandler.Enqueue(change, change.Tx.State.ResolveNode(name), force)
        );
        if (request.WantsReview)
            request.Announce(RebootHandler.Review(state, state.ResolveNode(name), time.GetUtcNow()));
        request.ReportOperationProgress(item.Id);
        return item;
    }

    private static void AnnounceRetry(MutatingApiRequest request, NodeOperation operation, string subject)
    {
        var onlyReads =
            operation.Type
            is NodeOperationType.BackUpCluster
                or NodeOperationType.BackUpVolumes
                or NodeOperationType.DrillBackup
                or NodeOperationType.MaintainRepository
                or NodeOperationType.SyncStandby;
        request.Announce(
            new ChangeReview(onlyReads ? ChangeRisk.None : ChangeRisk.Disruption, [$"{subject} starts again."])
        );
        request.ReportOperationProgress(operation.Id);
    }

    private static void AnnounceCancel(MutatingApiRequest request, NodeOperation operation, string subject) =>
        request.Announce(
            ChangeReview.Disruptive(
                $"{subject} is cancelled.",
                operation.StartedAt is null ? null : "What it has done so far stays."
            )
        );

    private ChangeProgress ReadProgress(Snapshot state, HttpContext http) =>
        OperationProgress.Read(state, Get(state, http), http.Caller, time.GetUtcNow());

    private static NodeOperation Get(Snapshot state, HttpContext http) =>
        Find(state, http.Caller, http.GetRouteText("operation"))
        ?? throw ApiProblemFactory.CreateNotFound(
            $"Operation '{http.GetRouteText("operation")}' not found. List operations with 'gantry operation ls'."
        );

    private static NodeOperation? Find(Snapshot state, Caller caller, string text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id)
        && state.FindOperation(id) is { } operation
        && MaySee(state, caller, operation)
            ? operation
            : null;

    private static bool MaySee(Snapshot state, Caller caller, NodeOperation operation) =>
        caller.Access >= AccessLevel.Admin
        || (operation.CopiesData && caller.GetAccessLevel(state.FindStackName(operation)) >= AccessLevel.Operate);

    private static WatchableList<NodeOperationItem> CreateList(Caller caller, int? batch) =>
        new(
            state =>
                state
                    .GetAll<NodeOperation>()
                    .Where(operation =>
                        MaySee(state, caller, operation) && operation.Batch == (batch ?? operation.Batch)
                    )
                    .Select(state.ToItem),
            item => $"{item.Id}",
            (state, id) =>
                Find(state, caller, id) is { } operation && operation.Batch == (batch ?? operation.Batch)
                    ? state.ToItem(operation)
                    : null,
            FindTouched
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
        ApiRoute<NodeOperationItem> route,
        string summary,
        Action<ChangeContext, NodeOperation> apply,
        Action<MutatingApiRequest, NodeOperation, string> announce
    ) => routes.MapMutation(route, new RouteMetadata(AccessLevel.Admin, summary), async request =>
        {
            var state = store.Current;
            var item = await ChangeAsync(request, change =>
            {
                apply(change, Get(change.Tx.State, request.Http));
                return Get(change.Tx.State, request.Http);
            });
            var operation = Get(state, request.Http);
            announce(request, operation, OperationProgress.Describe(state, operation));
            return item;
        });

    private async Task<NodeOperationItem> ChangeAsync(
        MutatingApiRequest request,
        Func<ChangeContext, NodeOperation> apply
    )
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
        return item;
    }
}
