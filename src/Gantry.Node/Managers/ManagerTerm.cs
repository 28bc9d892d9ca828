using Gantry.Backup.Storage;
using Gantry.Host.Restic;
using Gantry.Manager.Crypto;
using Gantry.Manager.Dispatch;
using Gantry.Manager.Features.Access.SingleSignOn;
using Gantry.Manager.Features.Access.Users;
using Gantry.Manager.Features.Apps.Secrets;
using Gantry.Manager.Features.Cluster.Managers;
using Gantry.Manager.Features.Cluster.Upgrades;
using Gantry.Manager.Features.Delivery.Images;
using Gantry.Manager.Features.Delivery.Sources;
using Gantry.Manager.Features.Observe.Telemetry;
using Gantry.Manager.Hosting;
using Gantry.Manager.Leadership;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Nodes.Components;
using Gantry.Nodes.Http;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Workers;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Wire;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Managers;

/// <summary>
/// Everything that a manager runs while it leads: sessions, loops and the control API. Nothing of it outlives the term, so
/// a failover looks like a restart to all of them. A single manager has one term.
/// </summary>
internal sealed partial class ManagerTerm : IAsyncDisposable
{
    private static readonly TimeSpan DrainInterval = TimeSpan.FromMilliseconds(5);

    private readonly NodeContext _node;
    private readonly RequestRouter _router;
    private readonly LocalManager _local;
    private readonly NodeAuthenticator _nodes;
    private readonly RequestPipeline _control;
    private readonly ILogger _log;
    private readonly CancellationTokenSource _ended = new();
    private readonly TermFeature _feature;
    private ComponentGroup? _running;
    private int _requests;
    private int _isClosed;

    /// <exception cref="StoreOpenException">The passphrase or the keys are wrong.</exception>
    public ManagerTerm(NodeContext node, ManagerHost host, StateStore store, NodeId id, LocalManager local)
    {
        (_node, _router, _local, _log) = (node, host.Router, local, node.Logs.CreateLogger<ManagerTerm>());
        _feature = new TermFeature(local.Group is not null, local.Quorum.ConfirmLeadershipAsync, _ended.Token);
        Cipher = host.OpenCipher(store.Current, local.IsReadOnly);
        Token = AdminToken.Open(host.Keys, node.Settings.Administrator.Token);
        Store = store;
        var shared = OpenSharedOptions(host.Keys, id);
        var status = new ServerRuntimeStatus(
            node.Version,
            node.Settings.Etcd is null && local.Group is null ? "sqlite" : "etcd",
            host.StartedAt,
            () => id,
            _ =>
                Task.FromResult(
                    node.Worker.Failures.AppendTo(
                        ServerSelfChecks.Run(store, node.Worker.Components, Cipher, node.DataDirectory)
                    )
                )
        )
        {
            ApiAddress = node.Settings.ManagerAddress,
            PageAddress = () => host.Listeners.PageAddress,
            ReadEtcdMetrics = ct => _router.Follower?.ReadEtcdMetricsAsync(ct) ?? Task.FromResult(""),
        };
        var options = new ManagerOptions
        {
            Store = store,
            Keys = host.Keys,
            Authority = host.Authority,
            Cipher = Cipher,
            Token = Token,
            Blobs = host.Blobs,
            Backups = FolderBackupStorage.FromDataDirectory(node.DataDirectory),
            Restic = new ResticProgram(node.DataDirectory, node.Time),
            Checkouts = new CheckoutFolders(node.DataDirectory),
            Status = status,
            ListManagers = ListManagers,
            Time = node.Time,
            Ids = node.Platform.Ids,
            Acme = shared.Acme?.Value ?? node.Settings.Acme,
            ReservedPorts = host.Listeners.GetReservedPorts(_feature.IsReplicated),
        };
        _control = new RequestPipeline(
            node.Logs,
            services =>
                services
                    .AddSingleton(
                        local with
                        {
                            Address = node.Settings.ManagerAddress,
                            PeerUrl = node.Settings.PeerUrl,
                            IsOnTrial = node.Platform.Process.IsOnTrial,

                            HasExternalEtcd = node.Settings.Etcd is not null,
                            EtcdVersions = node.Settings.Etcd is { } etcd
                                ? new EtcdVersionProbe(etcd, node.Time)
                                : null,
                        }
                    )
                    .AddSingleton<IManagerMachine>(new ManagerMachine(node, host, store, local, shared))
                    .AddSingleton(host.Telemetry)
                    .AddSingleton(new RegistryAddresses(host.Listeners.GetApiAddresses(), ListManagers))
                    .AddManager(options)
                    .AddIdentityProvider(shared.Oidc?.Value),
            MapControlApi
        );
        _nodes = GetService<NodeAuthenticator>();
        Telemetry = new RequestPipeline(node.Logs, _ => { }, app => app.MapTelemetry(status, host.Telemetry));
    }

    public StateStore Store { get; }

    public AdminToken Token { get; }

    public DataKeyCipher Cipher { get; }

    public RequestPipeline Telemetry { get; }

    public T GetService<T>()
        where T : notnull => _control.Services.GetRequiredService<T>();

    public IManagerClient CreateInProcessClient() =>
        new InProcessManagerClient(GetService<WorkerSessions>()) { Stopping = _control.Stopping };

    public IReadOnlyList<string> ListManagers() => Store.Current.GetManagerAddresses(_node.Settings.ManagerAddress);

    /// <summary>Starts the loops, and takes over the requests.</summary>
    public async Task StartAsync(CancellationToken ct)
    {
        // First, because the loops write converted objects.
        await GetService<MigrationBackup>().SaveIfNeededAsync(ct);
        if (Cipher.IsLocked)
            LogLocked();
        else
            await new RotateDataKeyOperation(Store, Cipher, _node.Time).FinishAsync(ct);
        if (new DecryptionCheck(Cipher).FindProblem(Store.Current) is { } problem)
            LogUndecryptable(problem);
        if (Store.Current.Settings.IsRestoring)
            LogRestoring();
        _running = new ComponentGroup(
            [GetService<TaskStatusInbox>()],
            GetService<IEnumerable<LeaderLoop>>(),
            _node.Time,
            _node.Logs,
            _node.Worker.Failures.Record
        );
        _router.Term = this;
    }

    /// <returns>False if the term is over, and the request is untouched.</returns>
    public async Task<bool> TryServeAsync(HttpContext http)
    {
        // Reads and refusals write nothing that the fence would stop, so they need the quorum's word too.
        if (!await _local.Quorum.ConfirmLeadershipAsync())
            return false;
        Interlocked.Increment(ref _requests);
        try
        {
            if (Volatile.Read(ref _isClosed) != 0)
                return false;
            await ServeAsync(http);
            return true;
        }
        finally
        {
            Interlocked.Decrement(ref _requests);
        }
    }

    /// <summary>Lets requests finish for a short time, and stops the loops. The store stays open.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _isClosed, 1) != 0)
            return;
        if (_router.Term == this)
            _router.Term = null;
        _control.EndStreams();
        var start = _node.Time.GetTimestamp();
        while (Volatile.Read(ref _requests) > 0 && _node.Time.GetElapsedTime(start) < ComponentGroup.ShutdownTimeout)
            await Task.Delay(DrainInterval, _node.Time, CancellationToken.None);
        await _ended.CancelAsync();
        if (_running is not null)
            await _running.DisposeAsync();
        await _control.DisposeAsync();
        await Telemetry.DisposeAsync();
        _ended.Dispose();
    }

    private Task ServeAsync(HttpContext http)
    {
        if (ForwardedRequest.IsClaimed(http) && !ForwardedRequest.TryUnwrap(http, _nodes, Store.Current))
            return ForwardedRequest.RejectAsync(http, "Only managers can forward requests.");
        http.Features.Set(_feature);
        if (_feature.IsReplicated)
            http.Response.Headers[FailoverProtocol.ManagersHeader] = string.Join(',', ListManagers());
        return _control.InvokeAsync(http);
    }

    // A single manager has nobody to share them with, unless it has inherited them.
    private SharedOptions OpenSharedOptions(EncryptionKeyStore keys, NodeId id)
    {
        var shared = SharedOptions.Read(keys, _local.Group).WithOwn(_node.Settings, id);
        if (!_local.IsReadOnly && (_local.Group is not null || SharedOptions.Exists(keys)))
            shared.Save(keys);
        return shared;
    }

    private void MapControlApi(WebApplication app)
    {
        if (_local.IsReadOnly)
            app.Use(next =>
                http =>
                    http.GetEndpoint()?.Metadata.GetMetadata<RouteMetadata>() is { IsServedWithoutLeader: true }
                    && !http.Request.Query.ContainsKey("watch")
                        ? next(http)
                        : ProblemResponseMiddleware.WriteAsync(
                            http,
                            ApiProblemFactory.CreateNoLeader(_node.Settings.Etcd is not null).Problem
                        )
            );
        app.MapControlApi(app.Services.GetRequiredService<RequestAuthenticator>().Authenticate);
    }

    [LoggerMessage(
        LogLevel.Error,
        "The secrets are locked: deploys and new tasks that use secrets wait until you run 'gantry unlock'"
    )]
    private partial void LogLocked();

    [LoggerMessage(
        LogLevel.Warning,
        "No container is started or stopped until the nodes match the backup, or you confirm the restore. See 'gantry cluster status'"
    )]
    private partial void LogRestoring();

    [LoggerMessage(LogLevel.Error, "{Problem}")]
    private partial void LogUndecryptable(string problem);
}
