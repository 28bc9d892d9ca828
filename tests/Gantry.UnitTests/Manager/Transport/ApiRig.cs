using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Gantry.Client;
using Gantry.Client.Routes;
using Gantry.Manager.BlobStorage;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Apps.Stacks;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Manager.Hosting;
using Gantry.Manager.Leadership;
using Gantry.Model.Api;
using Gantry.Model.Deployments;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Planning;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.Manager.Transport;

/// <summary>
/// The control API on a real socket, with the real reconcile loop, an in-memory store and simulated workers.
/// </summary>
internal sealed class ApiRig : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopCts = new();
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-api-");
    private readonly List<Task> _loops = [];

    private ApiRig(MemoryBackend backend, StateStore store) => (Backend, Store) = (backend, store);

    public MemoryBackend Backend { get; }

    public NodeResourceUsageCache Usages => App.Services.GetRequiredService<NodeResourceUsageCache>();

    public StateStore Store { get; }

    public BlobStore Blobs => field ??= new BlobStore(_folder.FullName, TimeProvider.System);

    /// <summary>The cipher of the next API that starts.</summary>
    public DataKeyCipher Cipher { get; set; } = new([new byte[32]], _ => { });

    public WebApplication App { get; private set; } = null!;

    public HttpClient Http { get; private set; } = null!;

    public GantryClient Client => new(Http, TimeProvider.System);

    /// <summary>The access level of requests without the header <c>X-Caller: nobody</c>.</summary>
    public AccessLevel Rights { get; set; } = AccessLevel.Admin;

    /// <summary>Which node the caller is; null: none.</summary>
    public NodeId? Node { get; set; }

    /// <summary>Answers commands, see <see cref="ScriptedWorker"/>. The default throws. Nodes have no kept logs.</summary>
    public Func<NodeCommand, object> Worker { get; set; } =
        _ => throw new WorkerConnectionException("No worker is connected.");

    public static IReadOnlyList<string> Managers => ["https://192.0.2.1:4000"];

    public string SocketPath => Path.Combine(_folder.FullName, "api.sock");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public static async Task<ApiRig> StartAsync()
    {
        var (ids, backend) = (IdGenerator.CreateSeeded(1), new MemoryBackend());
        var rig = new ApiRig(
            backend,
            await StateStore.OpenAsync(backend, ids, TimeProvider.System, NullLogger<StateStore>.Instance, Ct)
        );
        await rig.AddNodeAsync(ids);
        await rig.ListenAsync(ids);
        rig.StartLoop(rig.App.Services.GetServices<LeaderLoop>().OfType<ReconcileLoop>().Single());
        rig._loops.Add(rig.SimulateWorkersAsync());
        return rig;
    }

    /// <summary>Replaces the API with one that knows only what is in the store, like that of a new leader.</summary>
    public async Task RestartApiAsync()
    {
        Http.Dispose();
        await App.StopAsync(Ct);
        await App.DisposeAsync();

        await ListenAsync(IdGenerator.CreateSecure());
    }

    /// <summary>Runs the loop until the rig is disposed.</summary>
    public void StartLoop(LeaderLoop loop) => _loops.Add(loop.RunAsync(_stopCts.Token));

    public static DeployRequest Compose(string text) =>
        new(
            new Bundle([new BundleFile("compose.yaml", text)], [], new Dictionary<string, string>(), [])
            {
                ProjectDirectory = "/srv/shop",
            }
        );

    public Task<HttpResponseMessage> DeployAsync(
        string stack,
        string compose,
        string query = "",
        params (string Name, string Value)[] headers
    ) => DeployAsync(stack, Compose(compose), query, headers);

    /// <param name="query">Empty, or starts with <c>?</c>.</param>
    public Task<HttpResponseMessage> DeployAsync(
        string stack,
        DeployRequest body,
        string query = "",
        params (string Name, string Value)[] headers
    )
    {
        var request = StackApi.Deploy.Bind(stack, body);
        return SendAsync(request with { Path = request.Path + query }, headers);
    }

    public async Task<string> GetETagAsync(string path)
    {
        using var read = await SendAsync(HttpMethod.Get, path);
        return read.Headers.ETag!.Tag;
    }

    /// <summary>Sends a request once, and returns its response whatever the status.</summary>
    public async Task<HttpResponseMessage> SendAsync(ApiRequest request, params (string Name, string Value)[] headers)
    {
        using var message = (request with { Headers = [.. request.Headers, .. headers] }).ToMessage("http://localhost");
        return await Http.SendAsync(message, HttpCompletionOption.ResponseHeadersRead, Ct);
    }

    /// <summary>For tests of the wire format, and for requests that the declared routes cannot express.</summary>
    public async Task<HttpResponseMessage> SendAsync(
        HttpMethod method,
        string path,
        string? body = null,
        params (string Name, string Value)[] headers
    )
    {
        using var request = new HttpRequestMessage(method, path);
        if (body is not null)
            request.Content = new StringContent(body, Encoding.UTF8, new MediaTypeHeaderValue("application/json"));
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        return await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Ct);
    }

    /// <summary>Sends raw request text, including requests that an HTTP client would not send.</summary>
    /// <returns>All answers, until the server closes the connection.</returns>
    public async Task<string> SendRawAsync(string text)
    {
        using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath), Ct);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Encoding.Latin1.GetBytes(text), Ct);
        using var answers = new MemoryStream();
        try
        {
            await stream.CopyToAsync(answers, Ct);
        }
        catch (IOException ex)
            when (ex.InnerException is SocketException { SocketErrorCode: SocketError.ConnectionReset })
        {
            // The server closed the connection with a part of the request unread. Its answer arrives before the reset.
        }

        return Encoding.UTF8.GetString(answers.ToArray());
    }

    public Task<T> CallAsync<T>(ApiRequest<T> request) => Client.CallAsync(request, Ct);

    public async Task<T> GetAsync<T>(string path, JsonTypeInfo<T> type)
    {
        using var response = await SendAsync(HttpMethod.Get, path);
        return await ReadAsync(response, type);
    }

    public static async Task<T> ReadAsync<T>(HttpResponseMessage response, JsonTypeInfo<T> type, bool mayFail = false)
    {
        var text = await response.Content.ReadAsStringAsync(Ct);
        Assert.True(
            mayFail || response.IsSuccessStatusCode || typeof(T) == typeof(ApiProblem),
            $"{(int)response.StatusCode}: {text}"
        );
        return JsonSerializer.Deserialize(text, type)!;
    }

    /// <summary>Waits until the stored state meets the condition.</summary>
    public async Task WaitUntilAsync(Func<Snapshot, bool> condition, int seconds = 30)
    {
        using var timeoutCts = CancellationTokenSource.CreateLinkedTokenSource(Ct);
        timeoutCts.CancelAfter(TimeSpan.FromSeconds(seconds));
        for (var state = Store.Current; !condition(state); state = Store.Current)
            await Store.WaitForChangeAsync(state.Revision, timeoutCts.Token);
    }

    public Task WhenInServiceAsync(string stack, int tasks) =>
        WaitUntilAsync(state =>
            state.GetServices(stack).SelectMany(s => state.GetTasks(s.Id)).Count(t => t.IsInService) == tasks
        );

    /// <summary>Deploys the stack shop with one service, web, and waits for the deployment to succeed.</summary>
    public async Task DeployShopAsync()
    {
        (await DeployAsync("shop", "services: {web: {image: web:1}}")).Dispose();
        await WhenInServiceAsync("shop", 1);
        await WaitUntilFinishedAsync();
    }

    /// <summary>Waits until every deployment has succeeded.</summary>
    public Task WaitUntilFinishedAsync() =>
        WaitUntilAsync(state => state.Deployments.All(d => d.State == DeploymentState.Succeeded));

    public async Task<WebSocket> ConnectAsync(string path, string? authorization = null)
    {
        var socket = new ClientWebSocket();
        socket.Options.AddSubProtocol("gantry.exec.v1");
        if (authorization is not null)
            socket.Options.SetRequestHeader("Authorization", authorization);
        await socket.ConnectAsync(new Uri($"ws://localhost{path}"), new HttpMessageInvoker(Handler()), Ct);
        return socket;
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await App.DisposeAsync();
        await _stopCts.CancelAsync();
        foreach (var loop in _loops)
            await loop.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stopCts.Dispose();

        await Store.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private async Task ListenAsync(IdGenerator ids)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.ListenUnixSocket(SocketPath, listen => listen.Protocols = HttpProtocols.Http1)
        );
        var options = TestManagerOptions.Create(Store, _folder.FullName, () => Managers, TimeProvider.System) with
        {
            Ids = ids,
            Cipher = Cipher,
            Blobs = Blobs,
            ReservedPorts = [new ServerListeningPort(4000, "tcp", null, "the control API")],
        };
        HealthyMachine
            .AddTo(builder.Services)
            .AddManager(options)
            .AddHostedService(provider => provider.GetRequiredService<TaskStatusInbox>())
            .AddSingleton(
                ScriptedWorker.CreateClient(
                    Store,
                    (_, command) => command is NodeCommand.ReadKeptLogs ? Stream.Null : Worker(command),
                    TimeProvider.System
                )
            )
            .AddSingleton(_ => new TelemetryExporter("1.2.3", "n1", otlpEndpoint: null, TimeProvider.System));
        App = builder.Build();
        var authenticator = App.Services.GetRequiredService<RequestAuthenticator>();
        App.MapControlApi(http =>
            http.Request.Headers["X-Caller"] == "nobody" ? null
            : http.Request.Headers.Authorization.Count + http.Request.Headers.Cookie.Count > 0
                ? authenticator.AuthenticateUser(http)
            : new Caller("ann", Rights) { Node = Node }
        );
        await App.StartAsync(Ct);
        Http = new HttpClient(Handler()) { BaseAddress = new Uri("http://localhost") };
    }

    private SocketsHttpHandler Handler() =>
        new()
        {
            ConnectCallback = async (_, ct) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                await socket.ConnectAsync(new UnixDomainSocketEndPoint(SocketPath), ct);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };

    private async Task AddNodeAsync(IdGenerator ids) =>
        await Store.UpdateAsync(
            tx =>
            {
                var properties = ReportedNodeProperties.Unknown with
                {
                    Os = "linux",
                    Architecture = "amd64",
                    Cpus = 4,
                    MemoryBytes = 4L << 30,
                    EngineVersion = "20.10.24",
                };
                tx.Put(
                    new Node(
                        ids.CreateNodeId(),
                        "n1",
                        NodeState.Ready,
                        NodeAvailability.Active,
                        "192.0.2.1",
                        properties,
                        0,
                        TimeProvider.System.GetUtcNow()
                    )
                    {
                        IsManager = true,
                    }
                );
            },
            Ct
        );

    private async Task SimulateWorkersAsync()
    {
        while (!_stopCts.IsCancellationRequested)
        {
            var seenRevision = Store.Current.Revision;
            await Store.UpdateAsync(
                tx =>
                {
                    WorkerSimulator.Apply(tx, [.. tx.State.Tasks], TimeProvider.System.GetUtcNow());
                },
                _stopCts.Token
            );
            await Store.WaitForChangeAsync(seenRevision, _stopCts.Token);
        }
    }
}
