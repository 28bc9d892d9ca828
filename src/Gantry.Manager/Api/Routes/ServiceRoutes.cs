using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Gantry.Manager.Api.Streams;
using Gantry.Manager.Api.Views;
using Gantry.Manager.Api.Watch;
using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Api.Routes;

internal static class ServiceRoutes
{
    public static void MapServices(this ApiRouteTable routes, ControlApiDependencies api)
    {
        var commands = api.Commands;
        routes.List("/v1/services", "Returns all services.", http => WatchableLists.Services(api.Store.Current.StackAsked(http)), [404], ("stack", "Only return services of this stack."));
        var pages = new ServiceListCache();
        routes.Page("/v1/services/{service}", "Returns a service.", typeof(ServiceItem), (http, state) => Read(http, state, pages));
        routes.Change<ScaleRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/scale",
            "Sets the number of replicas of a service. The next deploy resets it to the value in the compose file.",
            request => commands.ScaleService.RunAsync(
                IdOf(request), request.Read<ScaleRequest>().Replicas, request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));
        routes.Change<ServiceUpdateRequest>(
            HttpMethods.Post,
            "/v1/services/{service}/update",
            "Changes the image, environment or number of replicas of a service. The next deploy resets them to the values in the compose file.",
            request => commands.UpdateService.RunAsync(
                IdOf(request), request.Read<ServiceUpdateRequest>(), request.ServiceCondition, request.Caller, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/restart",
            "Restarts a service by replacing its tasks, one at a time unless update_config.parallelism is set.",
            request => commands.RestartService.RunAsync(IdOf(request), request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Post,
            "/v1/services/{service}/rollback",
            "Rolls a service back to the last version that worked. The next deploy uses the compose file again.",
            request => commands.RollBackService.RunAsync(IdOf(request), request.ServiceCondition, request.Caller, request.IsDryRun, request.Aborted));
        routes.Change<EmptyRequestBody>(
            HttpMethods.Delete,
            "/v1/services/{service}",
            "Removes a service. The next deploy creates it again if it is still in the compose file.",
            request => commands.RemoveService.RunAsync(IdOf(request), request.ServiceCondition, request.Actor, request.IsDryRun, request.Aborted));

        routes.Read("/v1/services/{service}/explanation", "Explains why a service is pending, restarting or unhealthy, and how to fix it.", new ExplanationBuilder(api).OfServiceAsync, ApiJsonContext.Default.Explanation);
        routes.Stream("/v1/services/{service}/logs", TaskRoutes.LogsRule("The merged logs of all tasks of a service.") with { Problems = [404, 409, 503], Query = [.. TaskLogResponseWriter.Query, ("run", "Only return the logs of this run of a job.")] }, new TaskLogResponseWriter(api).OfServiceAsync);

        ServiceId IdOf(MutatingApiRequest request) => api.Store.Current.ServiceNamed(request.Http.RouteText("service")).Id;
    }

    private static (byte[], string) Read(HttpContext http, Snapshot state, ServiceListCache pages)
    {
        var service = state.ServiceNamed(http.RouteText("service"));
        return (pages.Of(state, service), $"\"{state.ModifiedAt(StoredObjectKey.Of(service.Id))}\"");
    }
}

/// <summary>
/// Caches the serialized service list, once per cluster revision: dashboards and scripts request it most. The pages are
/// released with their snapshot.
/// </summary>
internal sealed class ServiceListCache
{
    private readonly ConditionalWeakTable<Snapshot, ConcurrentDictionary<ServiceId, byte[]>> _pages = [];

    public byte[] Of(Snapshot state, Service service) =>
        _pages.GetValue(state, static _ => new ConcurrentDictionary<ServiceId, byte[]>())
            .GetOrAdd(service.Id, static (_, of) => JsonSerializer.SerializeToUtf8Bytes(ServiceItemMapper.Of(of.state, of.service), ApiJsonContext.Default.ServiceItem), (state, service));
}

internal static class TaskRoutes
{
    public static void MapTasks(this ApiRouteTable routes, ControlApiDependencies api)
    {
        routes.List(
            "/v1/tasks",
            "Returns the current task of each replica and, on request, the stopped and failed ones.",
            http => WatchableLists.Tasks(FilterOf(http)),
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
        var exec = new ExecBridge(api);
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
