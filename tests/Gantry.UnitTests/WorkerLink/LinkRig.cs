using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Manager.Changes;
using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Cluster.Administration;
using Gantry.Manager.Features.Cluster.Nodes;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Manager.Hosting;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Usage;
using Gantry.Store;
using Gantry.Store.Memory;
using Gantry.UnitTests.Manager;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.UnitTests.WorkerLink;

/// <summary>
/// A manager's HTTPS endpoint with its node-facing services, and nodes that connect to it over real TLS.
/// </summary>
internal sealed class LinkRig : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-link-");
    private readonly List<IDisposable> _owned = [];
    private readonly ManagerOptions _options;
    private readonly WebApplication _app;
    private readonly CancellationTokenSource _stopCts = new();
    private readonly Task _rotation;
    private int _folders;

    private LinkRig(StateStore store, TimeProvider time, TimeProvider shownTime)
    {
        _options = TestManagerOptions.Create(store, _folder.FullName, () => Managers, time) with
        {
            Ids = IdGenerator.CreateSeeded(1),
        };
        _app = BuildApplication(shownTime);
        _rotation = _app.Services.GetServices<LeaderLoop>().OfType<CaRotationLoop>().Single().RunAsync(_stopCts.Token);
    }

    public static ManagerDialer Dialer { get; } = new(TimeProvider.System);

    public StateStore Store => _options.Store;

    public NodeResourceUsageCache Usages => _app.Services.GetRequiredService<NodeResourceUsageCache>();

    public DataKeyCipher Cipher => _options.Cipher;

    /// <summary>An administrator's token.</summary>
    public string Token => _options.Token.UnsavedToken!;

    public ClusterCertificateAuthority Authority => _options.Authority;

    public WorkerSessions Sessions => _app.Services.GetRequiredService<WorkerSessions>();

    public JoinTokenOperations Tokens => _app.Services.GetRequiredService<JoinTokenOperations>();

    public Uri Manager =>
        new(
            _app.Services.GetRequiredService<IServer>()
                .Features.GetRequiredFeature<IServerAddressesFeature>()
                .Addresses.First()
        );

    /// <summary>Paths that were asked for, in order.</summary>
    public ConcurrentQueue<string> Asked { get; } = [];

    private IReadOnlyList<string> Managers => [Manager.ToString()];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    /// <param name="time">The manager's clock; null is the machine's.</param>
    /// <param name="seed">Pass a different seed to get a different cluster.</param>
    /// <param name="isWrong">
    /// Whether the manager's certificate also uses that clock, as on a machine with a wrong system time.
    /// </param>
    public static async Task<LinkRig> StartAsync(TimeProvider? time = null, bool isWrong = false, int seed = 2)
    {
        var clock = time ?? TimeProvider.System;
        var rig = new LinkRig(
            await StateStore.OpenAsync(
                new MemoryBackend(),
                IdGenerator.CreateSeeded(seed),
                clock,
                NullLogger<StateStore>.Instance,
                Ct
            ),
            clock,
            isWrong ? clock : TimeProvider.System
        );
        await rig._app.StartAsync(Ct);
        return rig;
    }

    public async Task<EncodedJoinToken> CreateTokenAsync(TimeSpan? lifetime = null, int uses = 1) =>
        (
            await Tokens.CreateAsync(
                new CreateJoinTokenRequest(
                    NodeRole.Worker,
                    (int)(lifetime ?? TimeSpan.FromHours(1)).TotalSeconds,
                    uses
                ),
                default,
                new RequestContext(new Actor("ana")),
                Ct
            )
        ).Text;

    /// <summary>A data folder that has joined nothing yet.</summary>
    public NodeCredentialsStore NewFolder() => new(_folder.CreateSubdirectory($"node{_folders++}").FullName);

    public async Task<NodeCredentials> JoinClusterAsync(string hostname = "web", NodeCredentialsStore? folder = null) =>
        await new ClusterJoinClient(folder ?? NewFolder(), Dialer).JoinAsync(
            Manager,
            await CreateTokenAsync(),
            hostname,
            "192.0.2.7",
            Ct
        );

    public async Task<WorkerConnectionException> AssertRejectedAsync(EncodedJoinToken token, string hostname = "web")
    {
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            new ClusterJoinClient(NewFolder(), Dialer).JoinAsync(Manager, token, hostname, "192.0.2.7", Ct)
        );
        Assert.True(rejected.IsRefused, rejected.Message);
        return rejected;
    }

    /// <summary>Opens a connection with an optional client certificate.</summary>
    public ManagerConnection Connect(X509Certificate2? certificate) => Connect(certificate, Authority.CertificatePem);

    /// <param name="folder">The node's data folder, if the client should save the updates that it receives.</param>
    public HttpsManagerClient CreateClient(NodeCredentials credentials, NodeCredentialsStore? folder = null)
    {
        var managerClient = new HttpsManagerClient(folder ?? NewFolder(), credentials, Dialer, TimeProvider.System);
        _owned.Add(managerClient);
        return managerClient;
    }

    /// <summary>
    /// Starts a CA rotation, or finishes it even if nodes have not renewed, and waits for the result.
    /// </summary>
    public async Task RotateAsync(bool finish = false)
    {
        try
        {
            await _app
                .Services.GetRequiredService<RotateCaOperation>()
                .RunAsync(new CaRotateRequest(finish), default, new RequestContext(new Actor("ana")), Ct);
        }
        catch (ApiProblemException) when (finish)
        {
            // The rotation has ended by itself.
        }
        await WaitUntilAsync(state =>
            finish ? state.Settings.CaRotation is null : state.Settings.CaRotation is not { To: null }
        );
    }

    public async Task WaitUntilAsync(Func<Snapshot, bool> holds)
    {
        for (var state = Store.Current; !holds(state); state = Store.Current)
            await Store.WaitForChangeAsync(state.Revision, Ct).WaitAsync(TimeSpan.FromSeconds(30), Ct);
    }

    /// <summary>A connection that trusts these CAs alone.</summary>
    public ManagerConnection Connect(X509Certificate2? certificate, string trusted)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(trusted);
        var connection = Dialer.Connect(Manager, authorities, certificate);
        _owned.Add(connection);
        return connection;
    }

    /// <summary>Asks for a node's assignments with a certificate.</summary>
    public async Task<WorkerConnectionException> ShutOutAsync(NodeId node, X509Certificate2? certificate)
    {
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            Connect(certificate).ListenAsync($"/v1/link/{node}/assignments", Ct)
        );
        Assert.True(rejected.IsRefused, rejected.Message);
        return rejected;
    }

    public static X509Certificate2 WithKey(X509Certificate2 issued, ECDsa key)
    {
        using (issued)
            return issued.CopyWithPrivateKey(key);
    }

    public async Task<IReadOnlyList<string>> EventsAsync(string type) =>
        [
            .. (await Store.ReadEventsAsync(new(default, 1_000), Ct))
                .Where(e => e.Event.Type == type)
                .Select(e => e.Event.Message),
        ];

    /// <summary>
    /// Waits for the event that records a node's rejection. The response is sent without waiting for that write.
    /// </summary>
    public async Task WhenRecordedAsync(string message)
    {
        for (var state = Store.Current; ; state = Store.Current)
        {
            if ((await EventsAsync(EventType.NodeRefused)).Any(e => e.Contains(message, StringComparison.Ordinal)))
                return;
            await Store.WaitForChangeAsync(state.Revision, Ct).WaitAsync(TimeSpan.FromSeconds(30), Ct);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stopCts.CancelAsync();
        await _rotation;
        _stopCts.Dispose();
        _owned.ForEach(o => o.Dispose());
        await _app.DisposeAsync();
        await Store.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private WebApplication BuildApplication(TimeProvider shownTime)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        HealthyMachine
            .AddTo(builder.Services)
            .AddManager(_options)
            .AddSingleton(_ => new TelemetryExporter("1.2.3", "n1", otlpEndpoint: null, TimeProvider.System))
            .AddHostedService(provider => provider.GetRequiredService<TaskStatusInbox>());
        var presented = new ServerCertificateProvider(Authority, ["localhost"], [IPAddress.Loopback], shownTime);
        builder.WebHost.ConfigureKestrel(kestrel =>
            kestrel.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(presented.Handshakes))
        );
        var app = builder.Build();
        app.Use(next =>
            http =>
            {
                Asked.Enqueue(http.Request.Path);
                return next(http);
            }
        );

        app.MapControlApi(app.Services.GetRequiredService<RequestAuthenticator>().Authenticate);
        return app;
    }
}
