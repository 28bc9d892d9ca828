using Gantry.Backup.Archive;
using Gantry.Backup.Recovery;
using Gantry.Backup.Storage;
using Gantry.Model.Nodes;
using Gantry.Nodes.Http;
using Gantry.Nodes.Managers;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Nodes.Workers;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Worker.StateFiles;

namespace Gantry.Nodes.Roles;

/// <summary>
/// Composes a node on its platform, and runs it. The node's worker keeps running while the process changes between
/// the roles of worker, single manager and one of several managers. Stopping it does not stop containers.
/// </summary>
/// <param name="command">The role of a node that was never promoted or demoted.</param>
internal sealed class NodeRunner(NodeRole command, ServerSettings settings, NodePlatform platform)
{
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    private volatile RequestRouter? _router;

    /// <summary>The backup to restore before the start; null for a normal start.</summary>
    public RestoreSource? Backup { get; init; }

    /// <summary>The key of <see cref="Backup"/>; null for the one in the data directory.</summary>
    public RecoveryKey? RecoveryKey { get; init; }

    /// <summary>Returns after the restore of <see cref="Backup"/>, so that the init system can start the node.</summary>
    public bool OnlyRestores { get; init; }

    /// <summary>The cluster's state if this node leads; otherwise null.</summary>
    public Snapshot? State => _router?.Term?.Store.Current;

    /// <summary>Returns when the node has stopped after a cancellation.</summary>
    /// <exception cref="NodeException">The node cannot start or continue.</exception>
    public async Task RunAsync(CancellationToken ct)
    {
        // Before anything is created: a second server started by mistake must not leave another data directory and
        // context.
        if (command == NodeRole.Manager)
            ControlSocket.Prepare(settings.SocketPath);
        if (!settings.HasWorker && WorkerStateFiles.ExistIn(settings.DataDirectory))
            throw new NodeException(
                NodeFailure.InvalidSettings,
                "--no-worker cannot be used on a node that has run a worker: nothing would manage its containers.",
                "Start it without --no-worker, and run 'gantry node drain'."
            );

        DataDirectoryMigrator.Create(settings.DataDirectory, platform.Logs).ConvertFiles();
        Directory.CreateDirectory(settings.DataDirectory, OwnerOnly);
        FolderBackupStorage.FromDataDirectory(settings.DataDirectory).RemovePartialFiles();

        await using var worker = new LocalWorker(settings, platform, ct);
        try
        {
            await RunRolesAsync(new NodeContext(settings, platform, worker), ct);
        }
        catch (StoreOpenException ex)
        {
            throw new NodeException(NodeFailure.StoreRefused, ex.Message, cause: ex);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // A signal is the normal way to stop.
        }
    }

    private async Task RunRolesAsync(NodeContext node, CancellationToken ct)
    {
        if (Backup is not null)
            await node.Restorer.RestoreAsync(Backup, RecoveryKey, ct);
        node.Restorer.ThrowIfIncomplete();
        while (!ct.IsCancellationRequested && !OnlyRestores)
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
        _router = host.Router;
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
            ? throw new NodeException(
                NodeFailure.InvalidSettings,
                $"{settings.DataDirectory} holds a cluster of its own, so this server cannot join another.",
                "Remove --join, or use an empty --data-dir."
            )
            : false;
    }
}
