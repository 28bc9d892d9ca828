using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Standalone;

/// <summary>The API routes that run, stop and remove a task.</summary>
internal sealed class StandaloneTaskRoutes(
    StateStore store,
    TimeProvider time,
    DeployStackOperation deploy,
    IdGenerator ids
) : IApiRoutes
{
    private const string LocalTasksLabel = "gantry.local-tasks";

    public void Map(ApiRouteTable routes)
    {
        routes.MapRawMutation(
            TaskApi.Run,
            new RouteMetadata(
                AccessLevel.Write,
                "Creates a task, and returns it before it runs. A dry run only checks the request, and returns no content."
            )
            {
                SuccessStatus = StatusCodes.Status201Created,
                NeedsCurrentState = true,
                Query = [("node", "Run the task on this node."), ApiRouteTable.AcceptQuery],
            },
            request => RunAsync(request, request.Caller, FindNode(request))
        );
        MapLocal(routes, HttpMethods.Post, "tasks", RunAsync);
        MapLocal(routes, HttpMethods.Delete, "tasks/{task}", async (request, caller, node) =>
            ApiResponse.FromJson(await StopAsync(request, caller, node))
        );
        routes.MapRead(TaskApi.GetStopProgress, "Returns whether a task has stopped, for a person.", http =>
            StopTaskOperation.GetProgress(store.Current.ResolveTask(http.GetRouteText("task")))
        );
        MapStop(routes, TaskApi.Stop, "Stops a task. The task of a service is replaced.");
        MapStop(
            routes,
            TaskApi.Remove,
            "Stops and removes a task that was created on its own. The task of a service is stopped and replaced."
        );
    }

    private void MapStop(ApiRouteTable routes, ApiRoute<TaskItem> route, string summary) =>
        routes.MapMutation(
            route,
            new RouteMetadata(AccessLevel.Write, summary)
            {
                Query = [("node", "Fail unless the task is on this node.")],
                NeedsCurrentState = true,
            },
            request => StopAsync(request, request.Caller, FindNode(request))
        );

    // A task can publish ports on all nodes, and its node gets the login for the registry that it names.
    private void MapLocal(
        ApiRouteTable routes,
        string method,
        string path,
        Func<MutatingApiRequest, Caller, NodeId?, Task<ApiResponse>> change
    ) =>
        routes.MapWorkerRoute(
            method,
            $"/v1/link/{{node}}/{path}",
            AccessLevel.Node,
            "Serves the local API of a worker.",
            async (http, _) =>
            {
                var state = store.Current;
                var node = state.ResolveNode(http.GetRouteText("node"));
                if (node.Labels.GetValueOrDefault(LocalTasksLabel) != "true")
                    throw ApiProblemFactory.CreateForbidden(
                        $"Node {node.Name} may not create or remove tasks. To allow it, run: gantry node label {node.Name} {LocalTasksLabel}=true"
                    );
                ApiProblemFactory.ThrowIfRestoring(state);
                var caller = new Caller($"node {node.Name}", AccessLevel.Write) { Address = http.Caller.Address };
                await ApiRouteTable.WriteAsync(
                    http,
                    await change(await MutatingApiRequest.ReadAsync(http), caller, node.Id)
                );
            }
        );

    private NodeId? FindNode(MutatingApiRequest request) =>
        request.Http.GetQueryText("node") is { } name ? store.Current.ResolveNode(name).Id : null;

    private async Task<TaskItem> StopAsync(MutatingApiRequest request, Caller caller, NodeId? node)
    {
        request.RejectPrecondition("A task");
        var removes = HttpMethods.IsDelete(request.Http.Request.Method);
        var (item, review) = await store.UpdateAsync(
            tx =>
            {
                var task = tx.State.ResolveTask(request.Http.GetRouteText("task"), caller);
                if (node is { } id && !IsOnNode(tx.State, task, id))
                    throw ApiProblemFactory.CreateNotFound($"Task {task.Id} is not on node {tx.State.Find(id)?.Name}.");
                var change = new ChangeContext(tx, caller.Actor, time.GetUtcNow(), ids);
                var stopped = StopTaskOperation.Apply(change, task, removes);
                return (TaskItemMapper.ToItem(tx.State, stopped), StopTaskOperation.Review(tx.Base, task, removes));
            },
            request.IsDryRun,
            request.Aborted
        );
        request.Announce(review);
        if (!removes)
            request.ReportProgressAt(TaskApi.GetStopProgress.Bind($"{item.Id}"));
        return item;
    }

    // A task that does not fit has no node yet.
    private static bool IsOnNode(Snapshot state, ServiceTask task, NodeId node) =>
        task.NodeId is { } assigned
            ? assigned == node
            : state.Find(task.ServiceId)?.Spec.Placement.Constraints.Contains(TaskFileBuilder.FormatPin(node)) == true;

    private async Task<ApiResponse> RunAsync(MutatingApiRequest request, Caller caller, NodeId? node)
    {
        request.RejectPrecondition("A new task");
        var file = TaskFileBuilder.Build(request.Read<RunTaskRequest>(), node);
        var report = await deploy.RunAsync(
            file.StackName,
            new DeployRequest(file.ToBundle()) { Origin = StackOrigin.Task },
            new StackEtagPrecondition(MustBeNew: true),
            new RequestContext(caller, request.IsDryRun) { AcceptedDangers = request.Context.AcceptedDangers },
            request.Aborted
        );
        if (report.Outcome is StackChangeOutcome.PreconditionFailed)
            throw ApiProblemFactory.CreateConflict(
                $"The name '{file.StackName}' is used by another task, service or stack. Remove that, or choose another name."
            );

        ChangeResponseMapper.ThrowIfRefused(report);
        if (request.IsDryRun)
            return new ApiResponse(StatusCodes.Status204NoContent, []);
        var task = await WaitForTaskAsync(file.StackName, request.Aborted);
        return ApiResponse.FromJson(task) with { Status = StatusCodes.Status201Created };
    }

    // Only the reconcile loop creates tasks.
    private async Task<TaskItem> WaitForTaskAsync(string stack, CancellationToken ct)
    {
        for (var state = store.Current; ; state = store.Current)
        {
            if (state.GetServices(stack).SelectMany(s => state.GetTasks(s.Id)).FirstOrDefault() is { } task)
                return TaskItemMapper.ToItem(state, task);
            if (state.GetDeployments(stack).LastOrDefault() is not { State: Model.Deployments.DeploymentState.Running })
                throw ApiProblemFactory.CreateConflict(
                    $"Stack '{stack}' was changed before its task was created. See 'gantry deployment ls'."
                );
            await store.WaitForChangeAsync(state.Revision, ct);
        }
    }
}
