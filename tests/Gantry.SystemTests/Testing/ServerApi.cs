using System.Net;
using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Stacks;

namespace Gantry.SystemTests.Testing;

/// <summary>
/// A client for the control API on a server's unix socket. Throws <see cref="HttpRequestException"/> while the server
/// is down.
/// </summary>
internal sealed class ServerApi(string socketPath) : IDisposable
{
    private const string Origin = "http://gantry";

    private readonly HttpClient _http = new(UnixSocketHttp.CreateHandler(socketPath))
    {
        BaseAddress = new Uri(Origin),
        Timeout = Eventually.WaitTimeout,
    };

    /// <summary>Asks for responses without a plan from now on, as <c>gantry deploy</c> does.</summary>
    public void PreferMinimalResponses() => _http.DefaultRequestHeaders.Add("Prefer", "return=minimal");

    /// <summary>Opens a streaming response.</summary>
    public Task<HttpResponseMessage> OpenAsync(ApiRequest request, CancellationToken ct) =>
        _http.SendAsync(request.ToMessage(Origin), HttpCompletionOption.ResponseHeadersRead, ct);

    /// <summary>Starts a command in a task's container without waiting for it to exit.</summary>
    public async Task<WebSocket> ExecAsync(string task, IReadOnlyList<string> command, CancellationToken ct)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol(TaskApi.ExecProtocol);
        await socket.ConnectAsync(new Uri($"ws://gantry{TaskApi.Exec.Bind(task).Path}"), _http, ct);
        var start = JsonSerializer.SerializeToUtf8Bytes(
            new ExecControlMessage(Start: new ExecRequest(command)),
            ApiJsonContext.Default.ExecControlMessage
        );
        await socket.SendAsync(start, WebSocketMessageType.Text, endOfMessage: true, ct);
        return socket;
    }

    public Task<ServerStatus> GetStatusAsync(CancellationToken ct) => GetAsync(ClusterApi.GetServer, ct);

    public Task<ListResponse<NodeItem>> GetNodesAsync(CancellationToken ct) => GetAsync(NodeApi.List, ct);

    public Task<ListResponse<StackItem>> GetStacksAsync(CancellationToken ct) => GetAsync(StackApi.List, ct);

    /// <returns>Empty if the stack was removed. The server-side filter would return 404 instead.</returns>
    public async Task<IReadOnlyList<ServiceItem>> GetServicesAsync(string stack, CancellationToken ct) =>
        [.. (await GetAsync(ServiceApi.List, ct)).Items.Where(s => s.Stack == stack)];

    /// <param name="all">Whether to include tasks that ended long ago.</param>
    /// <returns>As <see cref="GetServicesAsync"/>.</returns>
    public async Task<IReadOnlyList<TaskItem>> GetTasksAsync(string? stack, bool all, CancellationToken ct) =>
        [
            .. (await GetAsync(TaskApi.List.WithQuery("all", all), ct)).Items.Where(t =>
                stack is null || t.Stack == stack
            ),
        ];

    /// <param name="job">Full name of the service.</param>
    public async Task<JobItem> JobAsync(string job, CancellationToken ct) =>
        (await GetAsync(JobApi.List, ct)).Items.Single(j => j.FullName == job);

    /// <param name="job">Full name of the service.</param>
    public async Task<IReadOnlyList<JobRun>> GetRunsAsync(string job, CancellationToken ct) =>
        (await GetAsync(JobApi.ListRuns.Bind(job), ct)).Items;

    public async Task<IReadOnlyList<EventItem>> GetNodeEventsAsync(CancellationToken ct) =>
        [
            .. (await GetAsync(EventApi.List.WithQuery("limit", 500), ct)).Items.Where(e =>
                e.Event.Type.StartsWith("node.", StringComparison.Ordinal)
            ),
        ];

    public Task<Deployment> DeploymentAsync(DeploymentId id, CancellationToken ct) =>
        GetAsync(DeploymentApi.Get.Bind($"{id}"), ct);

    public Task<ChangeResult> TryDeployAsync(string stack, string compose, CancellationToken ct)
    {
        var bundle = new Bundle([new BundleFile("compose.yaml", compose)], [], new Dictionary<string, string>(), [])
        {
            ProjectDirectory = "/project",
        };
        return ChangeAsync(StackApi.Deploy.Bind(stack, new(bundle)), ct);
    }

    public async Task<StackChangeResponse> DeployAsync(string stack, string compose, CancellationToken ct)
    {
        var result = await TryDeployAsync(stack, compose, ct);
        return result.Change
            ?? throw new InvalidOperationException($"Stack {stack} was refused: {Describe(result.Problem)}");
    }

    public Task<ChangeResult> TryRemoveAsync(string stack, CancellationToken ct) =>
        ChangeAsync(StackApi.Remove.Bind(stack), ct);

    public async Task ScaleAsync(string service, int replicas, CancellationToken ct)
    {
        var result = await ChangeAsync(ServiceApi.Scale.Bind(service, new(replicas)), ct);
        Assert.True(result.IsAccepted, Describe(result.Problem));
    }

    /// <summary>Returns the body of the response to a GET.</summary>
    public Task<string> GetTextAsync(ApiRequest request, CancellationToken ct) =>
        _http.GetStringAsync(new Uri(request.Path, UriKind.Relative), ct);

    public void Dispose() => _http.Dispose();

    public static string Describe(ApiProblem? problem) =>
        problem is null
            ? "no problem"
            : $"{problem.Status} {problem.Code}: {problem.Detail} {string.Join(" ", problem.Problems ?? [])}";

    public async Task<T> GetAsync<T>(ApiRequest<T> request, CancellationToken ct)
    {
        var path = request.Path;
        using var response = await _http.GetAsync(new Uri(path, UriKind.Relative), ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        if (response.StatusCode != HttpStatusCode.OK)
            throw new InvalidOperationException($"GET {path} was answered with {(int)response.StatusCode}: {text}");
        return JsonSerializer.Deserialize(text, ApiJsonContext.Get<T>())
            ?? throw new InvalidOperationException($"GET {path} was answered with null.");
    }

    private async Task<ChangeResult> ChangeAsync(ApiRequest request, CancellationToken ct)
    {
        using var message = request.ToMessage(Origin);
        using var response = await _http.SendAsync(message, ct);
        var text = await response.Content.ReadAsStringAsync(ct);
        return response.StatusCode is HttpStatusCode.OK or HttpStatusCode.Accepted
            ? new ChangeResult(
                response.StatusCode,
                JsonSerializer.Deserialize(text, ApiJsonContext.Default.StackChangeResponse),
                null
            )
            : new ChangeResult(
                response.StatusCode,
                null,
                JsonSerializer.Deserialize(text, ApiJsonContext.Default.ApiProblem)
            )
            {
                ContentType = response.Content.Headers.ContentType?.MediaType,
            };
    }
}
