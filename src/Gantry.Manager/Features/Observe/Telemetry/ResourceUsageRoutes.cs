using Gantry.Client.Routes;
using Gantry.Manager.Changes;
using Gantry.Manager.Features.Apps.Tasks;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Observe.Telemetry;

/// <summary>Resource usage: of each task now, and of services, nodes and the cluster over time.</summary>
internal sealed class ResourceUsageRoutes(StateStore store, NodeClient nodeClient, NodeResourceUsageCache usages)
    : IApiRoutes
{
    private static readonly TimeSpan MinWindow = TimeSpan.FromMinutes(1);

    private static readonly TimeSpan DefaultWindow = TimeSpan.FromHours(1);

    private static readonly (string, string) WindowParameter = (
        "last",
        "How much history to return, from 1m to 24h (default: 1h)."
    );

    public void Map(ApiRouteTable routes)
    {
        var history = usages.History;
        routes.MapRead(
            MonitorApi.GetClusterUsage,
            "Returns the resource usage of the cluster over time: the sum of its nodes.",
            http => history.GetClusterHistory(GetRequestedWindow(http)),
            WindowParameter
        );
        routes.MapRead(
            MonitorApi.GetNodeUsage,
            "Returns the resource usage of a node over time, including processes that do not belong to its tasks.",
            http =>
                history.GetHistory(store.Current.ResolveNode(http.GetRouteText("node")).Id, GetRequestedWindow(http)),
            WindowParameter
        );
        routes.MapRead(
            MonitorApi.GetServiceUsage,
            "Returns the resource usage of a service over time, which is the sum of its tasks, and its requests through the ingress.",
            http =>
                history.GetHistory(
                    store.Current.ResolveService(http.GetRouteText("service")).Id,
                    GetRequestedWindow(http)
                ),
            WindowParameter
        );
        routes.MapRead(
            AccessLevel.Read,
            StackScopedRoleAccess.Filtered,
            MonitorApi.ListServiceUsage,
            "Returns the resource usage of every service in the last ten seconds, and its CPU usage in the last hour.",
            (http, _) => Task.FromResult(GetServiceUsage(http.Caller))
        );
        routes.MapRead(
            AccessLevel.Read,
            StackScopedRoleAccess.Filtered,
            MonitorApi.ListTaskUsage,
            "Current resource usage of running tasks. The field 'missing' lists the nodes that did not respond.",
            (http, ct) => GetTaskUsageAsync(http, ct),
            ("stack", "Only return tasks of this stack."),
            ("service", "Only return tasks of this service.")
        );
    }

    private static TimeSpan GetRequestedWindow(HttpContext http) =>
        http.GetQueryDuration("last", MinWindow, ResourceUsageSeries.MaxWindow) ?? DefaultWindow;

    private ListResponse<ServiceResourceUsage> GetServiceUsage(Caller caller)
    {
        var (state, history) = (store.Current, usages.History);
        var items =
            from service in state.Services
            where caller.CanSee(service.Stack)
            orderby service.FullName
            select new ServiceResourceUsage(
                service.Id,
                service.FullName,
                state.GetTasks(service.Id).Count(t => t.State == TaskState.Running && t.IsLive),
                history.GetLatest(service.Id)
            )
            {
                CpuLastHour = history.GetCpuLastHour(service.Id),
                Requests = history.FindRequestsOfLastMinute(service.Id),
            };
        return new ListResponse<ServiceResourceUsage>([.. items], state.Revision.ToString());
    }

    private async Task<ListResponse<TaskResourceUsage>> GetTaskUsageAsync(HttpContext http, CancellationToken ct)
    {
        var (state, caller) = (store.Current, http.Caller);
        var stack = http.GetQueryText("stack") is { } name ? state.ResolveStack(name).Name : null;
        ServiceId? service = http.GetQueryText("service") is { } text ? state.ResolveService(text, caller).Id : null;
        var there = new TaskFilter(stack, service, Node: null, EndedTaskInclusionMode.All)
            .Apply(state)
            .Where(t => !t.HasEnded && caller.CanSee(t.Stack))
            .ToList();
        var filled = there.Where(t => t.IsLive).Select(GetSlot).ToHashSet();

        // A lost task whose slot has been refilled does not count as missing.
        return await new TaskUsageCollector(store, nodeClient).ReadAsync(
            there.FindAll(t => !t.IsLost || !filled.Contains(GetSlot(t))),
            ct
        );
    }

    // For a global service, the node is the slot.
    private static (ServiceId Service, int Slot, NodeId? Node) GetSlot(ServiceTask task) =>
        (task.ServiceId, task.Slot, task.Slot == 0 ? task.NodeId : null);
}
