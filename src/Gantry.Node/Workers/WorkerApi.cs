using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Http;

namespace Gantry.Nodes.Workers;

/// <summary>The local API of a node. Reads need no manager; changes go through one, and concern only this node.</summary>
internal sealed class WorkerApi(
    LocalWorker node,
    WorkerComponents worker,
    string clusterId,
    string dataDirectory,
    DateTimeOffset startedAt
)
{
    public Task ServeAsync(HttpContext http) =>
        (http.Request.Method, http.Request.Path.Value?.Split('/')) switch
        {
            ("GET", ["", "tasks"]) => ListTasksAsync(http),
            ("GET", ["", "stats"]) => GetStatsAsync(http),
            ("GET", ["", "v1", "system"]) => GetStatusAsync(http),
            ("POST", ["", "tasks"]) or ("DELETE", ["", "tasks", _]) => ForwardAsync(http),
            _ => throw ApiProblemFactory.CreateNotFound(
                "The socket of a worker serves GET /tasks, GET /stats, POST /tasks and DELETE /tasks/{id}. Send other requests to a manager."
            ),
        };

    private async Task ListTasksAsync(HttpContext http) =>
        await ApiRouteTable.WriteAsync(
            http,
            await worker.Status.ListTasksAsync(http.RequestAborted)
                ?? throw ApiProblemFactory.CreateWorkerUnreachable(
                    worker.Engine.Problem ?? "The engine of this node did not respond."
                )
        );

    private async Task GetStatsAsync(HttpContext http) =>
        await ApiRouteTable.WriteAsync(http, await worker.Status.GetStatsAsync(worker.Identity, http.RequestAborted));

    private async Task GetStatusAsync(HttpContext http)
    {
        var engine = (await worker.Status.GetPropertiesAsync(http.RequestAborted)).EngineVersion;
        var checks = node.Failures.AppendTo(ServerSelfChecks.RunOnWorker(worker, dataDirectory));
        await ApiRouteTable.WriteAsync(
            http,
            new ServerStatus(
                worker.Identity.Version ?? "",
                clusterId,
                worker.Identity.Name,
                Revision: "",
                startedAt,
                engine,
                StoreBackend: "none",
                checks
            )
        );
    }

    private Task ForwardAsync(HttpContext http)
    {
        if (node.Remote is { } remote)
            return RelayAsync(http, remote);

        // A single manager has no certificate of its own. Whoever can open this socket can also open that of the manager.
        http.Request.Path = $"/v1{http.Request.Path}";
        http.Request.QueryString = http.Request.QueryString.Add("node", $"{worker.Identity.Id}");
        return node.ServeControl?.Invoke(http) ?? throw ApiProblemFactory.CreateNoLeader();
    }

    private async Task RelayAsync(HttpContext http, HttpsManagerClient remote)
    {
        var (request, ct) = (http.Request, http.RequestAborted);
        using var leader = await remote.ConnectToLeaderAsync(ct);
        try
        {
            var path = $"/v1/link/{worker.Identity.Id}{request.Path}{request.QueryString}";
            using var response = await leader.RelayAsync(new HttpMethod(request.Method), path, request.Body, ct);
            var body = await response.Content.ReadAsByteArrayAsync(ct);
            await ApiRouteTable.WriteAsync(
                http,
                new ApiResponse((int)response.StatusCode, body, $"{response.Content.Headers.ContentType}")
            );
        }
        catch (HttpRequestException ex)
        {
            throw new WorkerConnectionException(
                $"The connection to {leader.Manager} failed. The change may or may not have been saved.",
                ex
            );
        }
    }
}
