using Gantry.Cli.Output;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Runs a worker on a machine of its own. Stopping it does not stop containers.</summary>
/// <param name="manager">The manager to join; null if the data folder has it.</param>
internal sealed partial class StandaloneWorkerRunner(
    WorkerSettings settings,
    Uri? manager,
    EncodedJoinToken? token,
    CliEnvironment environment
)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>How long to wait after a restart for the previous worker on the same folder to exit.</summary>
    private static readonly TimeSpan ExitTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromMilliseconds(1500);

    private static readonly TimeSpan AnnounceTimeout = TimeSpan.FromSeconds(2);

    public async Task<int> RunAsync(CancellationToken ct)
    {
        var time = TimeProvider.System;
        using var logs = ServerLoggerFactory.Create();
        NodeProcess.Prepare(logs);
        var log = logs.CreateLogger<StandaloneWorkerRunner>();
        Directory.CreateDirectory(settings.DataDirectory, OwnerOnly);
        using var lease = await WorkerSingleInstanceLock.AcquireAsync(settings.DataDirectory, ExitTimeout, time, ct);
        var folder = new NodeCredentialsStore(settings.DataDirectory);
        if (
            await new NodeCredentialsProvider(
                settings,
                manager,
                token,
                time,
                logs.CreateLogger<NodeCredentialsProvider>()
            ).GetCredentialsAsync(folder, ct)
            is not { } credentials
        )
            return ExitCode.Ok;

        using var managerClient = new HttpsManagerClient(folder, credentials, time) { FallbackAddress = manager };
        var identity = new WorkerIdentity(credentials.Id, credentials.Name, settings.Advertise)
        {
            DetectAddress = settings.IsAdvertiseDetected ? AdvertiseAddressDetector.Detect : null,
        };
        using var worker = new WorkerComponents(
            settings,
            identity,
            credentials.ClusterId,
            managerClient,
            await WireGuardKey.LoadAsync(settings.DataDirectory, settings.MeshPort, ct),
            time,
            logs
        );
        using var renewal = new NodeCertificateRenewalLoop(
            managerClient,
            time,
            logs.CreateLogger<NodeCertificateRenewalLoop>()
        );
        await RunPartsAsync(
            [.. worker.Parts, renewal],
            new ServerComponentSupervisor(time, logs.CreateLogger<ServerComponentSupervisor>()),
            credentials,
            log,
            ct
        );
        await AnnounceStopAsync(managerClient, credentials.Id, log);
        return ExitCode.Ok;
    }

    private static async Task AnnounceStopAsync(HttpsManagerClient managerClient, NodeId node, ILogger log)
    {
        using var timeout = new CancellationTokenSource(AnnounceTimeout);
        try
        {
            await managerClient.AnnounceStopAsync(node, timeout.Token);
        }
        catch (Exception ex) when (ex is WorkerConnectionException or OperationCanceledException)
        {
            LogStopNotAnnounced(log, ex.Message);
        }
    }

    private async Task RunPartsAsync(
        IReadOnlyList<BackgroundService> components,
        ServerComponentSupervisor supervisor,
        NodeCredentials credentials,
        ILogger log,
        CancellationToken ct
    )
    {
        using var running = new CancellationTokenSource();
        var retained = components.Select(component => supervisor.SuperviseAsync(component, running.Token)).ToList();
        LogReady(log, credentials.Name, credentials.Id, string.Join(", ", credentials.Managers));
        await SystemdNotifier.NotifyAsync("READY=1", environment.Variable);

        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SystemdNotifier.NotifyAsync("STOPPING=1", environment.Variable);
        using var timeoutCts = new CancellationTokenSource(ShutdownTimeout);
        await running.CancelAsync();
        await Task.WhenAll([.. components.Select(p => p.StopAsync(timeoutCts.Token)), .. retained])
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    }

    [LoggerMessage(LogLevel.Information, "Node {Node} ({Id}) connected to {Managers}")]
    private static partial void LogReady(ILogger log, string node, NodeId id, string managers);

    [LoggerMessage(LogLevel.Warning, "Could not tell the manager that this worker stops: {Reason}")]
    private static partial void LogStopNotAnnounced(ILogger log, string reason);
}
