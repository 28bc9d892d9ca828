using System.Buffers;
using System.Globalization;
using System.Net.Mime;
using Gantry.Host.Streams;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Transport;
using Gantry.Model.Ids;
using Gantry.Model.Managers;
using Gantry.Model.Secrets;
using Gantry.Model.Users;
using Gantry.Store;
using Gantry.Wire;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Serves the worker link over HTTPS. Workers connect to the manager; every route has the node in its URL, which must
/// match the node in the worker's certificate.
/// </summary>
internal sealed class WorkerApiRoutes(
    IManagerClient managerClient,
    JoinNodeOperation joinOperation,
    ClusterCertificateAuthority authority,
    StateStore store,
    HeartbeatEndpoint heartbeatEndpoint,
    DeniedNodeRequestRecorder deniedRequests,
    NodeRateLimiter rateLimiter
)
{
    private const string NodeRoutePrefix = "/v1/link/{node}";
    private static readonly byte[] NewLine = "\n"u8.ToArray();

    public void Map(ApiRouteTable routes)
    {
        routes.MapWorkerRoute(
            HttpMethods.Get,
            "/v1/link/authority",
            AccessLevel.Public,
            "Returns the CA certificates of the cluster, starting with the one that signs. A joining machine checks them against its join token before it sends anything.",
            (http, ct) =>
            {
                http.Response.ContentType = MediaTypeNames.Text.Plain;
                http.Response.Headers[ClusterIdHeader.Cluster] = store.Current.Settings.ClusterId.ToString();
                if (FindToken(http) is { } token)
                    http.Response.Headers[ClusterLocator.ProofHeader] = ClusterLocator.ComputeProof(
                        [.. token.SecretHash],
                        authority.Fingerprint
                    );
                return http.Response.WriteAsync(authority.CertificatePem, ct);
            }
        );
        routes.MapWorkerRoute(
            HttpMethods.Post,
            "/v1/link/join",
            AccessLevel.Public,
            "Joins a machine to the cluster with a join token.",
            JoinAsync
        );
        MapNodeRoute(routes, HttpMethods.Post, "renew", "Renews the node's certificate.", RenewAsync);
        MapNodeRoute(routes, HttpMethods.Post, "hello", "Opens a session.", async (http, _, ct) =>
            await WriteJsonAsync(
                http,
                await managerClient.RegisterAsync(
                    await ReadNodeBodyAsync<WorkerHello>(http, hello => hello.NodeId, ct),
                    ct
                ),
                ct
            )
        );
        MapNodeRoute(
            routes,
            HttpMethods.Get,
            "assignments",
            "Streams the tasks that the node should run: first the full set, then each change.",
            SendAsync
        );
        MapNodeRoute(
            routes,
            HttpMethods.Post,
            "reports",
            "Reports the status of the node's tasks.",
            async (http, _, ct) =>
            {
                var report = await ReadNodeBodyAsync<TaskStatusReport>(http, report => report.NodeId, ct);
                deniedRequests.RecordForeignTasks(report);
                await RespondWhenDoneAsync(http, managerClient.ReportAsync(report, ct));
            }
        );
        MapNodeRoute(
            routes,
            HttpMethods.Post,
            "pulse",
            "Streams heartbeats, one per line. The response has one line for each heartbeat, with the accepted CAs if they have changed.",
            async (http, node, ct) =>
            {
                await BeginBothWaysAsync(http, ct);
                await heartbeatEndpoint.HandleAsync(http, node, ct);
            }
        );
        MapNodeRoute(
            routes,
            HttpMethods.Post,
            "tell",
            "Reports the node's hardware, Docker version and resource usage.",
            async (http, _, ct) =>
                await RespondWhenDoneAsync(
                    http,
                    managerClient.ReportAsync(
                        await ReadNodeBodyAsync<NodeReport>(http, report => report.NodeId, ct),
                        ct
                    )
                )
        );
        MapNodeRoute(
            routes,
            HttpMethods.Get,
            "logins/{host}",
            "Returns the registry login for one image pull.",
            ServeRegistryLoginAsync
        );
        MapNodeRoute(
            routes,
            HttpMethods.Get,
            "files/{kind}/{name}/{version}",
            "Returns a version of a secret or config for a task.",
            ServeSecretAsync
        );
        MapNodeRoute(
            routes,
            HttpMethods.Get,
            "names",
            "Returns the addresses of services, for the DNS port of the node.",
            async (http, node, ct) =>
                await WriteJsonAsync(http, await managerClient.ListServiceAddressesAsync(node, ct), ct)
        );
        MapNodeRoute(
            routes,
            HttpMethods.Post,
            "streams/{id}",
            "Opens a bidirectional stream that the manager has requested.",
            async (http, node, ct) =>
                await JoinStreamAsync(http, await managerClient.OpenStreamAsync(node, http.GetRouteText("id"), ct), ct)
        );
        MapNodeRoute(
            routes,
            HttpMethods.Post,
            "images",
            "Opens a bidirectional stream through which the node receives an image from another node.",
            async (http, node, ct) =>
                await JoinStreamAsync(http, await managerClient.OpenImageStreamAsync(node, ct), ct)
        );
    }

    private Credential? FindToken(HttpContext http) =>
        RandomId.TryParse($"{http.Request.Headers[ClusterLocator.TokenHeader]}", out var id)
            ? store.Current.Find(new CredentialId(id))
            : null;

    private void MapNodeRoute(
        ApiRouteTable routes,
        string method,
        string name,
        string summary,
        Func<HttpContext, NodeId, CancellationToken, Task> answer
    ) => routes.MapWorkerRoute(method, $"{NodeRoutePrefix}/{name}", AccessLevel.Node, summary, async (http, ct) =>
        {
            var caller = http.Caller;
            var node = caller.Node
                ?? throw new InvalidOperationException("The caller of a worker route is not a node.");
            if (!rateLimiter.TryAcquire(node))
            {
                deniedRequests.Record(node, nameof(NodeRateLimiter.Flood), NodeRateLimiter.Flood);
                http.Response.Headers.RetryAfter = "1";
                throw ApiProblemFactory.CreateTooManyRequests(NodeRateLimiter.RetryMessage);
            }

            if (caller.Authority is { } authority)
                await joinOperation.RecordIssuerAsync(node, authority, caller.KeyHash, ct);
            try
            {
                await answer(http, node, ct);
            }
            catch (WorkerConnectionException ex) when (ex.IsRefused && !http.Response.HasStarted)
            {
                if (!ex.IsOnRecord)
                    deniedRequests.Record(node, name, ex.Message);
                if (ex.IsClone)
                    http.Response.Headers[ManagerLinkProtocol.CloneHeader] = "true";
                throw ApiProblemFactory.CreateForbidden(ex.Message);
            }
        });

    private async Task JoinAsync(HttpContext http, CancellationToken ct)
    {
        var response = await joinOperation.JoinAsync(await ReadAsync<JoinRequest>(http, ct), ct) switch
        {
            NodeJoinOutcome.JoinAccepted admitted => admitted.Answer,
            NodeJoinOutcome.Forbidden forbidden => throw ApiProblemFactory.CreateForbidden(forbidden.Reason),
            NodeJoinOutcome.Invalid invalid => throw ApiProblemFactory.CreateInvalidRequest(invalid.Reason),
            var other => throw new InvalidOperationException($"Unexpected result of the join request: {other}."),
        };
        await WriteJsonAsync(http, response, ct);
    }

    private async Task RenewAsync(HttpContext http, NodeId node, CancellationToken ct) =>
        await WriteJsonAsync(
            http,
            joinOperation.Renew(node, await ReadAsync<CertificateRenewalRequest>(http, ct))
                ?? throw RejectRenewal(node),
            ct
        );

    private ApiProblemException RejectRenewal(NodeId node)
    {
        deniedRequests.Record(node, "renew", "The node requested a certificate for a different key.");
        return ApiProblemFactory.CreateForbidden(
            $"Node {node} requested a certificate for a different key. To use a new key, join the machine as a new node with a join token."
        );
    }

    private async Task SendAsync(HttpContext http, NodeId node, CancellationToken ct)
    {
        http.Response.ContentType = "application/x-ndjson";
        await foreach (var message in managerClient.ReceiveAsync(node, ct))
        {
            JsonWithoutDefaults.Write(http.Response.BodyWriter, message);
            http.Response.BodyWriter.Write(NewLine);
            await http.Response.BodyWriter.FlushAsync(ct);
        }
    }

    private async Task ServeRegistryLoginAsync(HttpContext http, NodeId node, CancellationToken ct)
    {
        if (
            await managerClient.GetRegistryLoginAsync(
                node,
                http.GetRouteText("host"),
                http.Request.Headers[ManagerLinkProtocol.StackHeader],
                ct
            ) is
            { } login
        )
            await WriteJsonAsync(http, login, ct);
        else
            http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    private async Task ServeSecretAsync(HttpContext http, NodeId node, CancellationToken ct)
    {
        if (
            !Enum.TryParse<SecretKind>(http.GetRouteText("kind"), out var kind)
            || !int.TryParse(http.GetRouteText("version"), CultureInfo.InvariantCulture, out var version)
        )
            throw ApiProblemFactory.CreateInvalidRequest("The path must contain a valid kind and a version number.");

        if (await managerClient.GetSecretAsync(node, kind, http.GetRouteText("name"), version, ct) is { } value)
            await WriteJsonAsync(http, value, ct);
        else
            http.Response.StatusCode = StatusCodes.Status204NoContent;
    }

    /// <summary>Connects the request and the response with a stream until either side closes, and disposes the stream.</summary>
    public static async Task JoinStreamAsync(HttpContext http, Stream other, CancellationToken ct)
    {
        await using var closing = other;
        await BeginBothWaysAsync(http, ct);
        await DuplexStream.JoinAsync(new DuplexStream(http.Request.Body, http.Response.Body), other, ct);
    }

    private static async Task BeginBothWaysAsync(HttpContext http, CancellationToken ct)
    {
        if (http.Features.Get<IHttpMinRequestBodyDataRateFeature>() is { } rate)
            rate.MinDataRate = null;
        if (http.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
            size.MaxRequestBodySize = null;

        // Send only the headers: the worker starts writing when it receives them, and the reader of a log sends nothing
        // that would flush them.
        await http.Response.StartAsync(ct);
        await http.Response.Body.FlushAsync(ct);
    }

    /// <summary>Reads the body, and verifies that it concerns the node that sent it.</summary>
    private static async Task<T> ReadNodeBodyAsync<T>(HttpContext http, Func<T, NodeId> getNode, CancellationToken ct)
    {
        var body = await ReadAsync<T>(http, ct);
        var node = http.Caller.Node;
        if (getNode(body) == node)
            return body;
        throw new WorkerConnectionException($"Node {node} sent a request for node {getNode(body)}.")
        {
            IsRefused = true,
        };
    }

    /// <summary>Reads the body. Unknown members are ignored: the worker may be newer.</summary>
    public static async Task<T> ReadAsync<T>(HttpContext http, CancellationToken ct)
    {
        using var body = new MemoryStream();
        await http.Request.Body.CopyToAsync(body, ct);
        return JsonWithoutDefaults.Read<T>(body.GetBuffer().AsSpan(0, (int)body.Length));
    }

    public static Task WriteJsonAsync<T>(HttpContext http, T response, CancellationToken ct)
    {
        http.Response.ContentType = MediaTypeNames.Application.Json;
        return http.Response.Body.WriteAsync(JsonWithoutDefaults.WriteBytes(response), ct).AsTask();
    }

    private static async Task RespondWhenDoneAsync(HttpContext http, Task done)
    {
        await done;
        http.Response.StatusCode = StatusCodes.Status204NoContent;
    }
}
