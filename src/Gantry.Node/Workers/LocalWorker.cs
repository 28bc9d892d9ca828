using Gantry.Host.Restic;
using Gantry.Host.Streams;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Nodes.Components;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Wire;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes.Backups;
using Gantry.Worker.Volumes.Files;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>The worker in this process, and its link to the manager. The first role that connects it also starts it.</summary>
internal sealed partial class LocalWorker(ServerSettings settings, NodePlatform platform, CancellationToken stopping)
    : IAsyncDisposable
{
    /// <summary>How long to wait after a restart for the previous worker on the same folder to exit.</summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(2);

    private readonly SwitchingManagerClient _link = new();
    private readonly CancellationTokenSource _stopping = CancellationTokenSource.CreateLinkedTokenSource(stopping);
    private IDisposable? _directoryLock;
    private ComponentGroup? _renewal;
    private Task _running = Task.CompletedTask;

    /// <summary>Null until it is started, and with <c>--no-worker</c>.</summary>
    public WorkerComponents? Components { get; private set; }

    /// <summary>Null unless the node uses a certificate, as all but a single manager do.</summary>
    public HttpsManagerClient? Remote => _link.Target as HttpsManagerClient;

    /// <summary>The control API of this process; null until it is a manager.</summary>
    public RequestDelegate? ServeControl { get; set; }

    /// <summary>The failures of the whole process, because this object outlives its roles.</summary>
    public ComponentFailureTracker Failures { get; } = new(platform.Time);

    public NodeCredentialsStore CredentialsStore { get; } = new(settings.DataDirectory);

    /// <inheritdoc cref="SwitchingManagerClient.WaitForPromotionAsync"/>
    public Task WaitForPromotionAsync(CancellationToken ct) => _link.WaitForPromotionAsync(ct);

    /// <summary>Keeps other processes out of the data directory, until <see cref="DisconnectAsync"/>.</summary>
    public async Task LockDirectoryAsync(CancellationToken ct) =>
        _directoryLock ??= await WorkerSingleInstanceLock.AcquireAsync(
            settings.DataDirectory,
            ExitTimeout,
            platform.Time,
            ct
        );

    public Task ConnectInProcessAsync(IManagerClient manager, NodeId node, ClusterId cluster, CancellationToken ct)
    {
        _link.Target = manager;
        return StartAsync(new WorkerIdentity(node, settings.Name, settings.Advertise), $"{cluster}", ct);
    }

    public async Task<HttpsManagerClient> ConnectOverHttpsAsync(NodeCredentials credentials, CancellationToken ct)
    {
        var client = new HttpsManagerClient(CredentialsStore, credentials, platform.Transport.Dialer, platform.Time)
        {
            FallbackAddress = settings.Join,
        };
        _link.Target = client;
        _renewal = new ComponentGroup(
            [
                new NodeCertificateRenewalLoop(
                    client,
                    platform.Time,
                    platform.Logs.CreateLogger<NodeCertificateRenewalLoop>()
                ),
            ],
            [],
            platform.Time,
            platform.Logs,
            Failures.Record
        );
        var identity = new WorkerIdentity(credentials.Id, credentials.Name, settings.Advertise)
        {
            DetectAddress = settings.IsAdvertiseDetected ? AdvertiseAddressDetector.Detect : null,
        };
        await StartAsync(identity, credentials.ClusterId, ct);
        return client;
    }

    /// <summary>Gives up the link. The worker keeps running, as it does without a manager.</summary>
    public async Task DisconnectAsync()
    {
        var remote = Remote;
        _link.Target = null;
        if (_renewal is not null)
            await _renewal.DisposeAsync();
        remote?.Dispose();
        _directoryLock?.Dispose();
        (_renewal, _directoryLock) = (null, null);
    }

    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
        await DisconnectAsync();
        Components?.Dispose();
        _stopping.Dispose();
    }

    private async Task StartAsync(WorkerIdentity identity, string clusterId, CancellationToken ct)
    {
        if (Components is not null || !settings.HasWorker)
            return;
        var meshKey = await platform.Network.LoadMeshKeyAsync(settings.DataDirectory, settings.MeshPort, ct);
        var restic = new ResticProgram(settings.DataDirectory, platform.Time);
        ScratchFolder.Delete(restic.WorkFolder);
        var repositories = new RepositoryConnector(
            restic,
            () => Remote?.Credentials.Id,
            token =>
                Remote?.OpenConnectionAsync(token) ?? SocketDialer.ConnectUnixAsync(settings.SocketPath, token).AsTask()
        );
        var options = new WorkerOptions
        {
            Settings = settings.Worker,
            Identity = identity with
            {
                Process = IdGenerator.CreateSecure().CreateTaskId().ToString(),
                Mesh = meshKey?.Identity,
                Version = platform.Process.Version,
            },
            ClusterId = clusterId,
            Manager = _link,
            Repositories = repositories,
            MeshKey = meshKey,
            Platform = platform,
        };
        Components = new WorkerComponents(options);
        var api = new WorkerApi(this, Components, clusterId, settings.DataDirectory, platform.Time.GetUtcNow());
        _running = RunAsync(Components, api);
    }

    private async Task RunAsync(WorkerComponents worker, WorkerApi api)
    {
        using var socket = new WorkerSocketListener(WorkerSocket.GetPath(settings.SocketPath), api, platform.Logs);
        await using (new ComponentGroup([.. worker.Parts, socket], [], platform.Time, platform.Logs, Failures.Record))
            await Task.WhenAll(
                    platform.Process.KeepDnsFallbackAsync(
                        worker.Identity.Id,
                        () => worker.Routes.Networks.Count > 0,
                        () => worker.Routes.AppliedChange,
                        _stopping.Token
                    ),
                    Task.Delay(Timeout.InfiniteTimeSpan, platform.Time, _stopping.Token)
                )
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        using var timeout = new CancellationTokenSource(AnnounceTimeout, platform.Time);
        try
        {
            if (Remote is { } remote)
                await remote.AnnounceStopAsync(worker.Identity.Id, timeout.Token);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or OperationCanceledException)
        {
            LogStopNotAnnounced(platform.Logs.CreateLogger<LocalWorker>(), ex.Message);
        }
    }

    [LoggerMessage(LogLevel.Warning, "Could not tell the manager that this worker stops: {Reason}")]
    private static partial void LogStopNotAnnounced(ILogger log, string reason);
}
