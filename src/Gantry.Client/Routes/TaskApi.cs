using System.Net.WebSockets;
using Gantry.Model.Api;

namespace Gantry.Client.Routes;

/// <summary>The routes for tasks.</summary>
public static class TaskApi
{
    /// <summary>The WebSocket sub-protocol of <see cref="Exec"/>.</summary>
    public const string ExecProtocol = "gantry.exec.v1";

    /// <summary>The WebSocket sub-protocol of the routes for ports and files.</summary>
    public const string TunnelProtocol = "gantry.tunnel.v1";

    public static ApiRoute<ListResponse<TaskItem>> List => new(HttpMethod.Get, "/v1/tasks");
    public static ApiRoute<TaskItem> Get => new(HttpMethod.Get, "/v1/tasks/{task}");
    public static ApiRoute<RunTaskRequest, TaskItem> Run => new(HttpMethod.Post, "/v1/tasks");
    public static ApiRoute<TaskItem> Stop => new(HttpMethod.Post, "/v1/tasks/{task}/stop");
    public static ApiRoute<ChangeProgress> GetStopProgress => new(HttpMethod.Get, "/v1/tasks/{task}/stop-progress");

    public static ApiRoute<TaskItem> Remove => new(HttpMethod.Delete, "/v1/tasks/{task}");
    public static ApiRoute<Explanation> Explain => new(HttpMethod.Get, "/v1/tasks/{task}/explanation");
    public static ApiRoute<LogLine> ReadLogs => new(HttpMethod.Get, "/v1/tasks/{task}/logs");
    public static ApiRoute<WebSocket> Exec => new(HttpMethod.Get, "/v1/tasks/{task}/exec");
    public static ApiRoute<WebSocket> Connect => new(HttpMethod.Get, "/v1/tasks/{task}/port");
    public static ApiRoute<WebSocket> ConnectToService => new(HttpMethod.Get, "/v1/services/{service}/port");
    public static ApiRoute<WebSocket> Download => new(HttpMethod.Get, "/v1/tasks/{task}/files/download");
    public static ApiRoute<WebSocket> Upload => new(HttpMethod.Get, "/v1/tasks/{task}/files/upload");
}
