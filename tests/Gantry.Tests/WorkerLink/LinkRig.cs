using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gantry.Backup.Storage;
using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Cluster;
using Gantry.Manager.Features.Events;
using Gantry.Manager.Features.Nodes;
using Gantry.Manager.Features.Users;
using Gantry.Manager.Hosting;
using Gantry.Manager.ImageStore;
using Gantry.Manager.Operations;
using Gantry.Manager.State;
using Gantry.Manager.State.Memory;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Stacks;
using Gantry.Model.Wire;
using Gantry.Worker.Session.Https;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Tests.WorkerLink;

/// <summary>
/// A manager's HTTPS endpoint with its node-facing services, and nodes that connect to it over real TLS.
/// </summary>
internal sealed class LinkRig : IAsyncDisposable
{
    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("gantry-link-");
    private readonly List<IDisposable> _owned = [];
    private readonly IdGenerator _ids = IdGenerator.CreateSeeded(1);
    private readonly WebApplication _app;
    private readonly TaskStatusInbox _inbox;
    private readonly CancellationTokenSource _stopCts = new();
    private readonly RotateCaOperation _rotate;
    private readonly Task _loopName;
    private readonly AdminToken _admin;
    private int _folders;

    private LinkRig(StateStore store, TimeProvider time, TimeProvider shownTime)
    {
        Store = store;
        Authority = ClusterCertificateAuthority.Open(
            EncryptionKeyStore.FromDataDirectory(_folder.FullName),
            time.GetUtcNow()
        );
        _admin = AdminToken.Open(EncryptionKeyStore.FromDataDirectory(_folder.FullName));
        _inbox = new TaskStatusInbox(store, time, NullLogger<TaskStatusInbox>.Instance);
        Sessions = new WorkerSessions(
            store,
            _inbox,
            new NodeRecordUpdater(store, time),
            new NodeHeartbeatTracker(time),
            Usages,
            new PendingWorkerStreams(),
            Logins.GetValueOrDefault,
            value => value,
            () => Managers,
            Authority,
            new ImageRelay(
                store,
                new BlobStore(Path.GetTempPath(), TimeProvider.System),
                time,
                NullLogger<ImageRelay>.Instance
            ),
            time
        );
        Tokens = new JoinTokenOperations(store, _ids, Authority, time);
        _rotate = new RotateCaOperation(store, Authority, time);
        _loopName = new CaRotationLoop(store, Authority, time, NullLogger<CaRotationLoop>.Instance).RunAsync(
            _stopCts.Token
        );
        _app = Application(store, time, shownTime);
    }

    public StateStore Store { get; }

    public NodeResourceUsageCache Usages { get; } = new();

    /// <summary>The cluster's registry logins, by host.</summary>
    public Dictionary<string, RegistryLogin> Logins { get; } = [];

    /// <summary>An administrator's token.</summary>
    public string Token => _admin.JustMade!;

    public ClusterCertificateAuthority Authority { get; }

    public WorkerSessions Sessions { get; }

    public JoinTokenOperations Tokens { get; }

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
        await rig._inbox.StartAsync(Ct);
        await rig._app.StartAsync(Ct);
        return rig;
    }

    public async Task<EncodedJoinToken> CreateTokenAsync(TimeSpan? lifetime = null, int uses = 1) =>
        Assert
            .IsType<ObjectChangeOutcome<(JoinToken Token, EncodedJoinToken Text)>.Succeeded>(
                await Tokens.CreateAsync(
                    new CreateJoinTokenRequest(
                        NodeRole.Worker,
                        (int)(lifetime ?? TimeSpan.FromHours(1)).TotalSeconds,
                        uses
                    ),
                    default,
                    new Actor("ana"),
                    dryRun: false,
                    Ct
                )
            )
            .Item.Text;

    /// <summary>A data folder that has joined nothing yet.</summary>
    public NodeCredentialsStore NewFolder() => new(_folder.CreateSubdirectory($"node{_folders++}").FullName);

    public async Task<NodeCredentials> JoinClusterAsync(string hostname = "web", NodeCredentialsStore? folder = null) =>
        await new ClusterJoinClient(folder ?? NewFolder(), TimeProvider.System).JoinAsync(
            Manager,
            await CreateTokenAsync(),
            hostname,
            "192.0.2.7",
            Ct
        );

    public async Task<WorkerConnectionException> AssertRejectedAsync(EncodedJoinToken token, string hostname = "web")
    {
        var rejected = await Assert.ThrowsAsync<WorkerConnectionException>(() =>
            new ClusterJoinClient(NewFolder(), TimeProvider.System).JoinAsync(Manager, token, hostname, "192.0.2.7", Ct)
        );
        Assert.True(rejected.IsRefused, rejected.Message);
        return rejected;
    }

    /// <summary>Opens a connection with an optional client certificate.</summary>
    public ManagerConnection Connect(X509Certificate2? certificate) => Connect(certificate, Authority.CertificatePem);

    /// <param name="folder">The node's data folder, if the client should save the updates that it receives.</param>
    public HttpsManagerClient CreateClient(NodeCredentials credentials, NodeCredentialsStore? folder = null)
    {
        var managerClient = new HttpsManagerClient(folder ?? NewFolder(), credentials, TimeProvider.System);
        _owned.Add(managerClient);
        return managerClient;
    }

    /// <summary>
    /// Starts a CA rotation, or finishes it even if nodes have not renewed, and waits for the result.
    /// </summary>
    public async Task RotateAsync(bool finish = false)
    {
        await _rotate.RunAsync(new CaRotateRequest(finish), default, new Actor("ana"), dryRun: false, Ct);
        await WhenAsync(state =>
            finish ? state.Settings.CaRotation is null : state.Settings.CaRotation is not { To: null }
        );
    }

    public async Task WhenAsync(Func<Snapshot, bool> holds)
    {
        for (var state = Store.Current; !holds(state); state = Store.Current)
            await Store.WaitForChangeAsync(state.Revision, Ct).WaitAsync(TimeSpan.FromSeconds(30), Ct);
    }

    /// <summary>A connection that trusts these CAs alone.</summary>
    public ManagerConnection Connect(X509Certificate2? certificate, string trusted)
    {
        var authorities = new X509Certificate2Collection();
        authorities.ImportFromPem(trusted);
        var connection = new ManagerConnection(
            Manager,
            ManagerCertificateValidator.CreateOptions(authorities, certificate),
            TimeProvider.System
        );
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
        await _loopName;
        _stopCts.Dispose();
        _owned.ForEach(o => o.Dispose());
        await _app.DisposeAsync();
        await _inbox.StopAsync(CancellationToken.None);
        _inbox.Dispose();
        await Store.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    private WebApplication Application(StateStore store, TimeProvider time, TimeProvider shownTime)
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        var system = new ServerRuntimeStatus(
            "1.2.3",
            "memory",
            time.GetUtcNow(),
            () => null,
            _ => Task.FromResult<IReadOnlyList<ServerSelfCheckResult>>([])
        );
        var keys = EncryptionKeyStore.FromDataDirectory(_folder.FullName);
        var api = new ControlApiDependencies(
            store,
            new WorkerStreamOpener(Sessions.OpenAsync, _ids),
            system,
            Authority,
            Sessions,
            Usages,
            () => Managers,
            time
        );
        builder
            .Services.AddControlApi(api, _ids, keys, new DataKeyCipher(new byte[32]), [])
            .AddSingleton(new BlobStore(Path.GetTempPath(), TimeProvider.System))
            .AddSingleton(FolderBackupStorage.FromDataDirectory(keys.Path))
            .AddSingleton(new EventIntegrityVerifier(store, EventSealSigner.Open(keys)));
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

        var authenticator = new RequestAuthenticator(
            _admin,
            app.Services.GetRequiredService<CredentialOperations>(),
            new NodeAuthenticator(Authority, store, time)
        );
        app.MapControlApi(authenticator.Authenticate);
        return app;
    }
}
