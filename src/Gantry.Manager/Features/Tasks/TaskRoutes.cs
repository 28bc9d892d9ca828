using Gantry.Manager.Operations;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Tasks;

/// <summary>The API routes for tasks.</summary>
internal sealed class TaskRoutes(ControlApiDependencies api, ExecBridge exec) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.List(
            "/v1/tasks",
            "Returns the current task of each replica and, on request, the stopped and failed ones.",
            http => TaskLists.Create(FilterOf(http)),
            [404, 409],
            ("stack", "Only return tasks of this stack."),
            ("service", "Only return tasks of this service."),
            ("node", "Only return tasks on this node."),
            ("previous", "If true, also returns the stopped and failed tasks of each replica."),
            ("all", "If true, also returns all stopped and failed tasks, even those of replicas that no longer exist."));
        routes.One(
            "/v1/tasks/{task}",
            "Returns a task.",
            (http, state) => (TaskItemMapper.Of(state, state.TaskNamed(http.RouteText("task"))), null),
            ApiJsonContext.Default.TaskItem);

        var logs = new TaskLogResponseWriter(api);
        routes.Read("/v1/tasks/{task}/explanation", "Explains why a task is pending, restarting or unhealthy, and how to fix it.", new ExplanationBuilder(api).OfTaskAsync, ApiJsonContext.Default.Explanation);
        routes.Stream("/v1/tasks/{task}/logs", LogsRule("The logs of a running or finished task.") with { Problems = [404, 409, 410, 503] }, logs.OfTaskAsync);
        routes.Stream(
            "/v1/tasks/{task}/exec",
            new RouteMetadata(AccessLevel.Write, $"Runs a command in the task's container, over a WebSocket with sub-protocol {ExecBridge.Protocol}.") { ContentType = "application/octet-stream", Problems = [404, 409, 422, 503] },
            exec.RunAsync,
            HttpMethods.Get,
            HttpMethods.Connect);

        TaskFilter FilterOf(HttpContext http)
        {
            var state = api.Store.Current;
            ServiceId? service = http.QueryText("service") is { } name ? state.ServiceNamed(name, http.Caller).Id : null;
            NodeId? node = http.QueryText("node") is { } host ? state.NodeNamed(host).Id : null;
            var (isPrevious, isAll) = (http.QueryFlag("previous"), http.QueryFlag("all"));
            return new TaskFilter(state.StackAsked(http), service, node, isAll ? EndedTaskInclusionMode.All : isPrevious ? EndedTaskInclusionMode.OfSlots : EndedTaskInclusionMode.None);
        }
    }

    public static RouteMetadata LogsRule(string summary) =>
        new(AccessLevel.Read, summary) { Query = TaskLogResponseWriter.Query, Response = typeof(LogLine), ContentType = "application/x-ndjson" };
}
