using Gantry.Manager.Features.Stacks;
using Gantry.Manager.Features.Tasks;
using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Stacks;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Standalone;

/// <summary>The API routes that run, stop and remove a task.</summary>
internal sealed class StandaloneTaskRoutes(ControlApiDependencies api, DeployStackOperation deploy, IdGenerator ids)
    : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapMutation(
            HttpMethods.Post,
            "/v1/tasks",
            new RouteMetadata(
                AccessLevel.Write,
                "Creates a task, and returns it before it runs. A dry run only checks the request, and returns no content."
            )
            {
                Request = typeof(RunTaskRequest),
                Response = typeof(TaskItem),
                SuccessStatus = StatusCodes.Status201Created,
                NeedsCurrentState = true,
            },
            RunAsync
        );
        MapStop(routes, HttpMethods.Post, "/v1/tasks/{task}/stop", "Stops a task. The task of a service is replaced.");
        MapStop(
            routes,
            HttpMethods.Delete,
            "/v1/tasks/{task}",
            "Stops and removes a task that was created on its own. The task of a service is stopped and replaced."
        );
    }

    private void MapStop(ApiRouteTable routes, string method, string pattern, string summary) =>
        routes.MapMutation(
            method,
            pattern,
            new RouteMetadata(AccessLevel.Write, summary) { Response = typeof(TaskItem), NeedsCurrentState = true },
            async request =>
            {
                request.RejectPrecondition("A task");
                var item = await api.Store.UpdateAsync(
                    tx =>
                    {
                        var task = StopTaskOperation.Apply(
                            new ChangeContext(tx, request.Actor, api.Time.GetUtcNow(), ids),
                            tx.State.ResolveTask(request.Http.GetRouteText("task"), request.Caller),
                            removes: HttpMethods.IsDelete(method)
                        );
                        return TaskItemMapper.ToItem(tx.State, task);
                    },
                    request.IsDryRun,
                    request.Aborted
                );
                return ApiResponse.FromJson(item, ApiJsonContext.Default.TaskItem);
            }
        );

    private async Task<ApiResponse> RunAsync(MutatingApiRequest request)
    {
        request.RejectPrecondition("A new task");
        var file = TaskFileBuilder.Build(request.Read(StandaloneJsonContext.Default.RunTaskRequest));
        var report = await deploy.RunAsync(
            file.StackName,
            new DeployRequest(file.ToBundle()) { Origin = StackOrigin.Task },
            new StackEtagPrecondition(MustBeNew: true),
            request.Caller,
            request.IsDryRun,
            request.Aborted
        );
        if (report.Outcome is StackChangeOutcome.PreconditionFailed)
            throw ApiProblemFactory.CreateConflict(
                $"The name '{file.StackName}' is used by another task, service or stack. Remove that, or choose another name."
            );

        // Throws if the deploy was refused.
        ChangeResponseMapper.ToResponse(report, isMinimal: true);
        if (request.IsDryRun)
            return new ApiResponse(StatusCodes.Status204NoContent, []);
        var task = await WaitForTaskAsync(file.StackName, request.Aborted);
        return ApiResponse.FromJson(task, ApiJsonContext.Default.TaskItem) with
        {
            Status = StatusCodes.Status201Created,
        };
    }

    // Only the reconcile loop creates tasks.
    private async Task<TaskItem> WaitForTaskAsync(string stack, CancellationToken ct)
    {
        for (var state = api.Store.Current; ; state = api.Store.Current)
        {
            if (state.GetServices(stack).SelectMany(s => state.GetTasks(s.Id)).FirstOrDefault() is { } task)
                return TaskItemMapper.ToItem(state, task);
            if (state.GetDeployments(stack).LastOrDefault() is not { State: Model.Deployments.DeploymentState.Running })
                throw ApiProblemFactory.CreateConflict(
                    $"Stack '{stack}' was changed before its task was created. See 'gantry deployment ls'."
                );
            await api.Store.WaitForChangeAsync(state.Revision, ct);
        }
    }
}
