using System.Collections.Concurrent;
using System.Globalization;
using System.Net.WebSockets;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Host.Streams;
using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>The routes of <c>port-forward</c> and <c>cp</c>. They join a WebSocket with a stream to the task's worker.</summary>
internal sealed class TunnelRoutes(StateStore store, NodeClient nodeClient, ContainerAccess access, TimeProvider time)
    : IApiRoutes
{
    private const int MaxPathLength = 4_096;

    /// <summary>A browser or a pool opens many connections, which share one event for this long.</summary>
    private static readonly TimeSpan AuditInterval = TimeSpan.FromMinutes(10);

    private readonly ConcurrentDictionary<(Actor, TaskId, int), DateTimeOffset> _audited = [];

    public void Map(ApiRouteTable routes)
    {
        var (port, path) = (("port", "TCP port in the container."), ("path", "Absolute path in the container."));
        Map(TaskApi.Connect, "Opens a TCP connection to a port of the task's container", port, (http, ct) =>
            ConnectAsync(http, ResolveTask(http), ct)
        );
        Map(
            TaskApi.ConnectToService,
            "Opens a TCP connection to a port of one running task of the service",
            port,
            (http, ct) => ConnectAsync(http, SelectTask(http), ct)
        );
        Map(TaskApi.Download, "Returns a file or folder of the task's container as a tar archive", path, (http, ct) =>
            CopyAsync(http, isUpload: false, ct)
        );
        Map(TaskApi.Upload, "Extracts a tar archive in the task's container", path, (http, ct) =>
            CopyAsync(http, isUpload: true, ct)
        );

        void Map(
            ApiRoute<WebSocket> route,
            string summary,
            (string, string) query,
            Func<HttpContext, CancellationToken, Task> serve
        ) =>
            routes.MapStream(
                route,
                new RouteMetadata(
                    AccessLevel.Write,
                    $"{summary}, over a WebSocket with sub-protocol {TaskApi.TunnelProtocol}."
                )
                {
                    Query = [query],
                    ContentType = "application/octet-stream",
                    Problems = [404, 409, 422, 503],
                },
                serve
            );
    }

    private ServiceTask ResolveTask(HttpContext http) => store.Current.ResolveTask(http.GetRouteText("task"));

    // The lowest slot, so that the connections of one client reach the same task.
    private ServiceTask SelectTask(HttpContext http)
    {
        var state = store.Current;
        var service = state.ResolveService(http.GetRouteText("service"));
        return state
            .GetTasks(service.Id)
            .Where(task => task is { State: TaskState.Running, IsLost: false })
            .MinBy(task => (state.IsUnknown(task), !task.IsInService, task.Slot))
            ?? throw ApiProblemFactory.CreateRefused(
                $"{service.FullName} has no running task. To see why: gantry explain {service.FullName}"
            );
    }

    private async Task ConnectAsync(HttpContext http, ServiceTask task, CancellationToken ct)
    {
        access.Check(http, task, TaskApi.TunnelProtocol, "connect to");
        if (!ushort.TryParse(http.GetQueryText("port"), CultureInfo.InvariantCulture, out var port) || port == 0)
            throw ApiProblemFactory.CreateInvalidRequest("The parameter 'port' must be a number from 1 to 65535.");
        var now = time.GetUtcNow();
        foreach (var expired in _audited.Where(entry => now - entry.Value > AuditInterval))
            _audited.TryRemove(expired);
        if (_audited.TryAdd((http.Caller.Actor, task.Id, port), now))
            await access.RecordAsync(
                task,
                http.Caller.Actor,
                EventType.TaskConnected,
                $"connected to port {port} of",
                CancellationToken.None
            );
        await RelayAsync(http, task, new NodeCommand.Connect(task.Id, port), ct);
    }

    private async Task CopyAsync(HttpContext http, bool isUpload, CancellationToken ct)
    {
        var task = ResolveTask(http);
        access.Check(http, task, TaskApi.TunnelProtocol, "copy the files of");
        if (
            http.GetQueryText("path") is not ({ Length: <= MaxPathLength } and ['/', ..] and var path)
            || path.Any(char.IsControl)
        )
            throw ApiProblemFactory.CreateInvalidRequest("The parameter 'path' must be an absolute path.");
        await access.RecordAsync(
            task,
            http.Caller.Actor,
            EventType.TaskCopied,
            isUpload ? $"copied files to {path} in" : $"copied {path} from",
            ct
        );
        await RelayAsync(
            http,
            task,
            isUpload ? new NodeCommand.ReceiveFiles(task.Id, path) : new NodeCommand.SendFiles(task.Id, path),
            ct
        );
    }

    private async Task RelayAsync(HttpContext http, ServiceTask task, StreamCommand command, CancellationToken ct)
    {
        await using var worker = await nodeClient.OpenTransferAsync(task.NodeId!.Value, command, ct);
        using var socket = await http.WebSockets.AcceptWebSocketAsync(TaskApi.TunnelProtocol);
        await using var client = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            await DuplexStream.JoinAsync(client, worker, ct);
        }
        catch (Exception ex) when (ex is WebSocketException or NodeOperationException or IOException)
        {
            // One side has left. The other sees its stream end, and knows whether the exchange was complete.
        }
    }
}
