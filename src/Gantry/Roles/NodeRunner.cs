using Gantry.Backup.Archive;
using Gantry.Cli.Client;
using Gantry.Cli.Output;
using Gantry.Manager.State;
using Gantry.Manager.State.Etcd;
using Gantry.Model.Nodes;
using Gantry.Worker.Memory;

namespace Gantry.Roles;

/// <summary>
/// Runs <c>gantry server</c> and <c>gantry worker</c>. The node's worker keeps running while the process changes between
/// the roles of worker, single manager and one of several managers. Stopping it does not stop containers.
/// </summary>
/// <param name="command">The role of a node that was never promoted or demoted.</param>
internal sealed class NodeRunner(NodeRole command, ServerSettings settings, CliEnvironment environment)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    public async Task<int> RunAsync(CancellationToken ct)
    {
        // Before anything is created: a second server started by mistake must not leave another data directory and
        // context.
        if (command == NodeRole.Manager)
            ControlSocket.Prepare(settings.SocketPath);
        if (!settings.HasWorker && WorkerStateFiles.ExistIn(settings.DataDirectory))
            throw CliException.CreateUsageError(
                "--no-worker cannot be used on a node that has run a worker: nothing would manage its containers.",
                "Start it without --no-worker, and run 'gantry node drain'."
            );
        using var logs = ServerLoggerFactory.Create(settings.LogsAsJson);
        NodeProcess.Prepare(logs);
        Directory.CreateDirectory(settings.DataDirectory, OwnerOnly);
        var stopping = NotifyWhenStoppingAsync(ct);
        await using var worker = new LocalWorker(settings, TimeProvider.System, logs, ct);
        try
        {
            await RunRolesAsync(new NodeContext(settings, environment, worker, TimeProvider.System, logs), ct);
        }
        catch (StoreOpenException ex)
        {
            throw new CliException(ExitCode.StoreRefused, ex.Message, cause: ex);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // A signal is the normal way to stop.
        }

        await stopping;
        return ExitCode.Ok;
    }

    private async Task NotifyWhenStoppingAsync(CancellationToken ct)
    {
        await Task.Delay(Timeout.InfiniteTimeSpan, TimeProvider.System, ct)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await SystemdNotifier.NotifyAsync("STOPPING=1", environment.Variable);
    }

    private async Task RunRolesAsync(NodeContext node, CancellationToken ct)
    {
        await RestoreIfRequestedAsync(node.Restorer, ct);
        while (!ct.IsCancellationRequested)
        {
            if (IsManager(node))
                await RunManagerAsync(node, ct);
            else
                await new WorkerRole(node, command).RunAsync(ct);
        }
    }

    private async Task RunManagerAsync(NodeContext node, CancellationToken ct)
    {
        await using var host = new ManagerHost(node);
        while (!ct.IsCancellationRequested && IsManager(node))
        {
            node.Restorer.ThrowIfIncomplete();
            if (EtcdStoreMarker.Read(settings.DataDirectory) is { IsReplicated: true } marker)
                await new ReplicatedManagerRole(node, host, marker).RunAsync(ct);
            else
                await new SingleManagerRole(node, host).RunAsync(ct);
        }
    }

    private bool IsManager(NodeContext node)
    {
        if (node.RoleFile.Read() is { } role)
            return role == NodeRole.Manager;
        if (EtcdStoreMarker.Read(settings.DataDirectory) is { IsReplicated: true })
            return true;
        if (command == NodeRole.Worker || settings.Join is null)
            return command == NodeRole.Manager;
        return StoreOpener.HasStore(settings.DataDirectory)
            ? throw CliException.CreateUsageError(
                $"{settings.DataDirectory} holds a cluster of its own, so this server cannot join another.",
                "Remove --join, or use an empty --data-dir."
            )
            : false;
    }

    private async Task RestoreIfRequestedAsync(DataDirectoryRestorer restorer, CancellationToken ct)
    {
        if (settings.RestoreFrom is { } place)
        {
            var archive = await new BackupLocation(place, endpoint: null, environment).ReadClusterArchiveAsync(ct);
            await restorer.RestoreAsync(
                archive,
                settings.RecoveryKeyFile is { } file ? RecoveryKey.ReadFile(file) : null,
                ct
            );
        }
        else if (settings.RecoveryKeyFile is not null)
        {
            throw CliException.CreateUsageError("--recovery-key-file is only used with --restore.");
        }

        restorer.ThrowIfIncomplete();
    }
}
