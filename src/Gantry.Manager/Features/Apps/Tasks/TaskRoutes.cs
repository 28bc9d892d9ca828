using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>The API routes for tasks.</summary>
internal sealed class TaskRoutes(
    StateStore store,
    ExplanationBuilder explanations,
    TaskLogResponseWriter logs,
    ExecBridge exec
) : IApiRoutes
{
    public void Map(ApiRouteTable routes)
    {
        routes.MapList(
            TaskApi.List,
            "Returns the current task of each replica and, on request, the stopped and failed ones.",
            http => TaskLists.Create(ParseFilter(http)),
            [404, 409],
            ("stack", "Only return tasks of this stack."),
            ("service", "Only return tasks of this service."),
            ("node", "Only return tasks on this node."),
            ("previous", "If true, also returns the stopped and failed tasks of each replica."),
            ("all", "If true, also returns all stopped and failed tasks, even those of replicas that no longer exist.")
        );
        routes.MapItem(TaskApi.Get, "Returns a task.", (http, state) =>
            (TaskItemMapper.ToItem(state, state.ResolveTask(http.GetRouteText("task"))), null)
        );

        routes.MapRead(
            TaskApi.Explain,
            "Explains why a task is pending, restarting or unhealthy, and how to fix it.",
            explanations.ExplainTaskAsync
        );
        routes.MapStream(
            TaskApi.ReadLogs,
            CreateLogsMetadata("The logs of a running or finished task.") with
            {
                Problems = [404, 409, 410, 503],
            },
            logs.WriteTaskLogsAsync
        );
        routes.MapStream(
            TaskApi.Exec,
            new RouteMetadata(
                AccessLevel.Write,
                $"Runs a command in the task's container, over a WebSocket with sub-protocol {TaskApi.ExecProtocol}."
            )
            {
                ContentType = "application/octet-stream",
                Problems = [404, 409, 422, 503],
            },
            exec.RunAsync
        );

        TaskFilter ParseFilter(HttpContext http)
        {
            var state = store.Current;
            ServiceId? service = http.GetQueryText("service") is { } name
                ? state.ResolveService(name, http.Caller).Id
                : null;
            NodeId? node = http.GetQueryText("node") is { } host ? state.ResolveNode(host).Id : null;
            var (isPrevious, isAll) = (http.GetQueryFlag("previous"), http.GetQueryFlag("all"));
            return new TaskFilter(
                state.GetStackFilter(http),
                service,
                node,
                isAll ? EndedTaskInclusionMode.All
                    : isPrevious ? EndedTaskInclusionMode.OfSlots
                    : EndedTaskInclusionMode.None
            );
        }
    }

    public static RouteMetadata CreateLogsMetadata(string summary) =>
        new(AccessLevel.Read, summary) { Query = TaskLogResponseWriter.Query, ContentType = "application/x-ndjson" };
}
