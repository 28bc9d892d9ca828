using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Nodes;
using Gantry.Nodes.Settings;
using Gantry.Nodes.Storage;
using Gantry.Nodes.Workers;
using Gantry.Store;
using Gantry.Store.Etcd;
using Gantry.Store.Sqlite;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Commands;

/// <summary>Removes what a stopped node has created on this machine. It never removes a volume.</summary>
/// <param name="folder">The node's data directory.</param>
internal sealed class NodeUninstaller(string folder, EngineAddress address, Printer printer, bool asks)
{
    private string StorePath => Path.Combine(folder, ServerSettings.StoreFile);

    /// <returns>The exit code.</returns>
    public async Task<int> UninstallWorkerAsync(CancellationToken ct)
    {
        var node = new NodeCredentialsStore(folder).Read()
            ?? throw CreateWrongFolderError("worker", File.Exists(StorePath) ? "server" : null);
        using var lease = await WorkerSingleInstanceLock.AcquireAsync(folder, TimeSpan.Zero, TimeProvider.System, ct);
        RejectOneOfSeveralManagers(node.Name);
        if (!await ConfirmAsync($"Remove all containers of node {node.Name} and the data directory {folder}?", ct))
            return ExitCode.Error;

        using var docker = new DockerEngine(address, TimeProvider.System);
        var removed = await RemoveAsync(docker, node.ClusterId, node.Id, ct);
        Directory.Delete(folder, recursive: true);
        printer.WriteLine($"Removed {removed}, the firewall rules and the data directory {folder}.");
        printer.WriteNote(
            $"If this machine was a clone of {node.Name}, run 'gantry node update {node.Name} --forget-clones'. Otherwise remove the node with 'gantry node rm {node.Name}'."
        );
        return ExitCode.Ok;
    }

    /// <returns>The exit code.</returns>
    public async Task<int> UninstallServerAsync(CancellationToken ct)
    {
        var joined = new NodeCredentialsStore(folder).Read();
        var marker = EtcdStoreMarker.Read(folder);
        if (marker is null && !File.Exists(StorePath))
            throw CreateWrongFolderError("server", joined is null ? null : "worker");
        RejectOneOfSeveralManagers(joined?.Name ?? "NAME");
        using var lease = await LockServerAsync(ct);
        var clusterId = marker?.ClusterId ?? await ReadClusterIdAsync(ct);
        if (
            !await ConfirmAsync(
                "Stop and remove all containers of this server? Volumes, backups and keys are kept.",
                ct
            )
        )
            return ExitCode.Error;

        using var docker = new DockerEngine(address, TimeProvider.System);
        var removed = await RemoveAsync(docker, clusterId, LocalNodeIdResolver.Find(folder) ?? joined?.Id, ct);
        printer.WriteLine($"Removed {removed} and the firewall rules. These are kept:");
        await PrintKeptAsync(docker, clusterId, ct);
        return ExitCode.Ok;
    }

    private static EngineObjectFilter FilterByCluster(string clusterId) =>
        EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={clusterId}");

    private async Task PrintKeptAsync(DockerEngine docker, string clusterId, CancellationToken ct)
    {
        var volumes = await docker.Volumes.ListAsync(FilterByCluster(clusterId), ct);
        foreach (var name in volumes.Select(volume => volume.Name).Order(StringComparer.Ordinal))
            printer.WriteLine($"  volume   {name}");
        foreach (var kind in (string[])["backups", "keys"])
            printer.WriteLine($"  {kind, -8} {Path.Combine(folder, kind)}");
        printer.WriteLine($"  state    {folder}");
        printer.WriteNote(
            $"Starting the server again brings the stacks back. To delete them for good, use 'docker volume rm', and delete {folder}. Then remove the gantry program."
        );
    }

    private CliException CreateWrongFolderError(string role, string? actual) =>
        new(
            ExitCode.NotFound,
            $"{folder} is not the data directory of a {role}.",
            actual is null
                ? "Specify the data directory with --data-dir."
                : $"It belongs to a {actual}. Use: gantry {actual} uninstall"
        );

    private void RejectOneOfSeveralManagers(string name)
    {
        if (EtcdStoreMarker.Read(folder) is { IsReplicated: true })
            throw new CliException(
                ExitCode.Conflict,
                $"Node {name} is a manager, and {folder} has a copy of the cluster's state.",
                $"Start it, and run 'gantry node demote {name}' first. If the cluster no longer exists, or this machine is a clone, instead delete {EtcdStoreMarker.FileName} there."
            );
    }

    private async Task<IDisposable> LockServerAsync(CancellationToken ct)
    {
        try
        {
            return await WorkerSingleInstanceLock.AcquireAsync(folder, TimeSpan.Zero, TimeProvider.System, ct);
        }
        catch (NodeException ex) when (ex.Failure == NodeFailure.InUse)
        {
            throw CreateRunningError(ex);
        }
    }

    private async Task<string> ReadClusterIdAsync(CancellationToken ct)
    {
        try
        {
            await using var backend = new SqliteBackend(StorePath);
            return $"{(await backend.LoadAsync(ct)).ToSnapshot().Settings.ClusterId}";
        }
        catch (StoreOpenException ex)
        {
            throw ex.IsInUse
                ? CreateRunningError(ex)
                : new CliException(ExitCode.Error, ex.Message, "Nothing was removed.", ex);
        }
    }

    private CliException CreateRunningError(Exception cause) =>
        new(
            ExitCode.Conflict,
            $"The server that uses {folder} is still running.",
            "Stop it first, and keep it from starting at the next boot: systemctl disable --now gantry",
            cause
        );

    private async Task<bool> ConfirmAsync(string question, CancellationToken ct) =>
        !asks || await ConfirmationPrompt.ConfirmAsync(printer, question, ct);

    /// <param name="node">Null for a server that has never had a worker.</param>
    /// <returns>The numbers of removed containers and networks, for display.</returns>
    private async Task<string> RemoveAsync(DockerEngine docker, string clusterId, NodeId? node, CancellationToken ct)
    {
        var containers = await docker.Containers.ListAsync(FilterByCluster(clusterId), all: true, ct);

        // A database must close its files: its volume stays, and may be used again.
        await Task.WhenAll(containers.Select(container => OrphanContainerRemover.StopAsync(docker, container.Id, ct)));
        foreach (var container in containers)
            await docker.Containers.RemoveAsync(container.Id, force: true, volumes: false, ct);
        var networks = await docker.Networks.ListAsync(FilterByCluster(clusterId), ct);
        var removedNetworks = 0;
        foreach (var network in networks)
        {
            if (await TryRemoveNetworkAsync(docker, network.Id, network.Name, ct))
                removedNetworks++;
        }

        await new PortRouteReconciler(
            clusterId[..RandomId.ShownLength],
            NullLogger<PortRouteReconciler>.Instance
        ).RemoveAllAsync(ct);
        if ((new NodeCredentialsStore(folder).FindFirstId() ?? node) is { } firstId)
            await RemoveHostResourcesAsync(firstId, ct);
        if (MachineMemory.CreateFolder("/", clusterId, address) is { } memory)
            Directory.Delete(memory, recursive: true);
        return $"{containers.Count} containers, {removedNetworks} networks";
    }

    // Compose takes over a network that has the name of its own. A stopped container needs it for its next start.
    private async Task<bool> TryRemoveNetworkAsync(DockerEngine docker, string id, string name, CancellationToken ct)
    {
        var users = await docker.Containers.ListAsync(EngineObjectFilter.None.With("network", name), all: true, ct);
        if (users.Count > 0)
        {
            var names = users.Select(user => user.Name).Order(StringComparer.Ordinal);
            printer.WriteNote(
                $"The network {name} is kept, because other containers use it: {string.Join(", ", names)}."
            );
            return false;
        }

        try
        {
            await docker.Networks.RemoveAsync(id, ct);
            return true;
        }
        catch (EngineException ex) when (ex.Failure == EngineFailureReason.Refused)
        {
            printer.WriteWarning($"The network {name} is kept. {ex.Message}");
            return false;
        }
    }

    private async Task RemoveHostResourcesAsync(NodeId firstId, CancellationToken ct)
    {
        IngressProcessSupervisor.Terminate(new IngressRuntimeFolder($"{IngressRuntimeFolder.Parent}/{firstId}"));
        var meshName = MachineResources.GetMeshInterfaceName(firstId);
        using var provisioned = new ProvisionedServices(
            new ProvisioningSettings(folder),
            meshName,
            () => null,
            TimeProvider.System,
            NullLogger<ProvisionedServices>.Instance
        );
        await provisioned.StopAllAsync(ct);
        await new MeshInterface(meshName, key: null, TimeProvider.System).RemoveAsync(ct);
        TaskSecretFiles.RemoveFolder(TaskSecretFiles.GetFolder(firstId));
    }
}
