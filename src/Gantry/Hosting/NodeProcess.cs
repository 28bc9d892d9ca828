using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Nodes;
using Gantry.Nodes.Components;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Replication;
using Gantry.Nodes.Roles;
using Gantry.Nodes.Settings;
using Gantry.Worker.Docker;
using Gantry.Worker.Tasks;
using Gantry.Worker.Upgrades;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Hosting;

/// <summary>Runs a node on this machine, for <c>gantry server</c> and <c>gantry worker</c>.</summary>
internal sealed partial class NodeProcess(ServerSettings settings, CliEnvironment environment)
    : INodeProcess,
        IDisposable
{
    /// <summary>Shorter than TimeoutStopSec in the systemd units. A write to an etcd without a quorum can take longer.</summary>
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(8);

    private readonly TimeProvider _time = TimeProvider.System;
    private readonly ILoggerFactory _logs = ServerLoggerFactory.Create(settings.LogsAsJson);
    private readonly ContainerExitWatcher _exits = new();

    /// <summary>The backup to restore before the start: a file or an S3 URL. Null for a normal start.</summary>
    public string? RestoreFrom { get; init; }

    /// <summary>The file with the key for <see cref="RestoreFrom"/>; null for the one in the data directory.</summary>
    public string? RecoveryKeyFile { get; init; }

    /// <inheritdoc cref="RestoreSource.IsCopy"/>
    public bool RestoresCopy { get; init; }

    /// <summary>For <c>cluster init --restore</c>: restores so that lost volumes follow, and exits.</summary>
    public bool PreparesRecovery { get; init; }

    public string Version => ProductVersion.Text;

    public bool IsOnTrial => UpgradeWatchdog.IsOnTrial;

    /// <returns>The exit code, after a signal has stopped the node.</returns>
    /// <exception cref="CliException">The node cannot start or continue.</exception>
    public async Task<int> RunAsync(NodeRole role, CancellationToken ct)
    {
        if (RecoveryKeyFile is not null && RestoreFrom is null)
            throw CliException.CreateUsageError("--recovery-key-file is only used with --restore.");
        if (RestoresCopy && RestoreFrom is null)
            throw CliException.CreateUsageError("--as-copy is only used with --restore.");
        ProcessLimits.Prepare(_logs);
        using var engine = new DockerEngine(settings.Engine, _time);
        var platform = new NodePlatform
        {
            Engine = engine,
            Network = new LinuxHostNetwork(_time, _logs),
            Transport = new TcpTransport(_time),
            Etcd = new EtcdProcess(RunEtcdCommand.GetLauncher(Environment.ProcessPath ?? "gantry"), _time),
            Process = this,
            Time = _time,
            Logs = _logs,
        };
        var key = RecoveryKeyFile is null ? null : RecoveryKey.ReadFile(RecoveryKeyFile);
        var node = new NodeRunner(role, settings, platform)
        {
            Backup = await FindBackupAsync(key, ct),
            RecoveryKey = key,
            OnlyRestores = PreparesRecovery,
        };

        var stopping = NotifyWhenStoppingAsync(ct);
        using var overdue = new CancellationTokenSource(Timeout.InfiniteTimeSpan, _time);
        await using var deadline = ct.Register(() => overdue.CancelAfter(StopTimeout));
        await using var trimmer = new ComponentGroup([new IdleMemoryTrimmer(_time)], [], _time, _logs);
        try
        {
            await node.RunAsync(ct).WaitAsync(overdue.Token);
        }
        catch (OperationCanceledException) when (overdue.IsCancellationRequested)
        {
            LogOverdue(_logs.CreateLogger<NodeProcess>(), StopTimeout.TotalSeconds);
        }
        catch (NodeException ex)
        {
            throw ToCliException(ex);
        }

        if (!PreparesRecovery)
            await stopping;
        return ExitCode.Ok;
    }

    public static CliException ToCliException(NodeException ex)
    {
        var code = ex.Failure switch
        {
            NodeFailure.InvalidSettings => ExitCode.Usage,
            NodeFailure.InUse => ExitCode.Conflict,
            NodeFailure.StoreRefused => ExitCode.StoreRefused,
            NodeFailure.Other or _ => ExitCode.Error,
        };
        return new CliException(code, ex.Message, ex.Hint, ex);
    }

    public Task NotifyReadyAsync() => SystemdNotifier.NotifyAsync("READY=1", environment.Variable);

    public void SaveAdminToken(string token, string authority)
    {
        var file = CliContextFile.FromEnvironment(environment.Variable);
        file.Update(saved =>
            saved.WithCluster(new CliContextFileEntry(settings.Name, [settings.ManagerAddress], token, authority))
        );
    }

    public Task ServeWebUiAsync(HttpContext http, RequestDelegate next) => WebUiFileServer.InvokeAsync(http, next);

    public IReadOnlyList<BackgroundService> CreateApiClients()
    {
        if (settings.ExportDirectory is not { } directory)
            return [];
        var api = new ApiClient(new([new ApiAddress.UnixSocketAddress(settings.SocketPath)]), _time);
        var resolver = settings.HasWorker ? settings.DnsListen : null;
        return
        [
            new DiscoveryFileExporter(directory, resolver, api, _time, _logs.CreateLogger<DiscoveryFileExporter>()),
        ];
    }

    public NodeUpgrader CreateUpgrader(Func<CancellationToken, Task<bool>> isHealthy) =>
        UpgradeWatchdog.CreateUpgrader(isHealthy, _time);

    public IDisposable StartPauseWatchdog(IReadOnlyList<string> containers, TimeSpan timeout) =>
        PauseWatchdog.Start(settings.Engine, containers, timeout);

    public Task KeepDnsFallbackAsync(
        NodeId node,
        Func<bool> isNeeded,
        Func<Task> getChange,
        CancellationToken stopping
    ) =>
        new DnsFallbackSupervisor(
            [DnsFallback.Argument, settings.DataDirectory, WorkerSocket.GetPath(settings.SocketPath), $"{node}"],
            _time,
            _logs.CreateLogger<DnsFallbackSupervisor>()
        ).RunAsync(isNeeded, getChange, stopping);

    public void WatchExit(int pid, Action onEnded) => _exits.Watch(pid, onEnded);

    public void Dispose()
    {
        _exits.Dispose();
        _logs.Dispose();
    }

    private async Task<RestoreSource?> FindBackupAsync(RecoveryKey? key, CancellationToken ct)
    {
        if (RestoreFrom is null)
            return null;
        var log = _logs.CreateLogger<NodeProcess>();
        var finder = new ClusterBackupFinder(key, warning => LogSkipped(log, warning));
        var source = await new BackupLocation(RestoreFrom, endpoint: null, environment).FindRestoreSourceAsync(
            finder,
            ct
        );
        return RestoresCopy ? source.AsCopy() : source with { RecoversData = PreparesRecovery };
    }

    private async Task NotifyWhenStoppingAsync(CancellationToken ct)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SystemdNotifier.NotifyAsync("STOPPING=1", environment.Variable);
    }

    [LoggerMessage(LogLevel.Warning, "{Warning}")]
    private static partial void LogSkipped(ILogger log, string warning);

    [LoggerMessage(
        LogLevel.Warning,
        "Exiting although some work has not stopped within {Seconds} s. All confirmed changes are saved"
    )]
    private static partial void LogOverdue(ILogger log, double seconds);
}
