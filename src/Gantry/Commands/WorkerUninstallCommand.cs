using System.CommandLine;
using Gantry.Cli.Commands;
using Gantry.Cli.Output;
using Gantry.Hosting;
using Gantry.Manager.State.Etcd;
using Gantry.Model.Ids;
using Gantry.Nodes;
using Gantry.Nodes.Storage;
using Gantry.Nodes.Workers;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gantry.Commands;

/// <summary><c>gantry worker uninstall</c></summary>
internal static class WorkerUninstallCommand
{
    public static Command Create(CliEnvironment environment)
    {
        var dataDir = TextOption.Create("--data-dir", "Data directory of the worker (default /var/lib/gantry)", "DIR");
        var engine = TextOption.Create(
            "--engine",
            "Docker Engine socket (default: DOCKER_HOST, then /var/run/docker.sock)",
            "unix://PATH"
        );
        var yes = new Option<bool>("--yes", "-y") { Description = "Do not ask for confirmation" };
        var command = new Command(
            "uninstall",
            "Remove everything that a stopped worker created on this machine: containers, secrets, networks, firewall rules, the mesh network and the data directory. Images and volumes are not removed"
        )
        {
            dataDir,
            engine,
            yes,
        };
        command.SetAction(
            async (parseResult, ct) =>
            {
                var configuration = new LayeredConfiguration(
                    parseResult,
                    environment,
                    new Dictionary<string, string>()
                );
                var folder = Path.GetFullPath(configuration.GetValue(dataDir, "/var/lib/gantry"));
                var node = new NodeCredentialsStore(folder).Read()
                    ?? throw new CliException(
                        ExitCode.NotFound,
                        $"{folder} is not the data directory of a worker.",
                        "Specify the data directory with --data-dir."
                    );
                using var lease = await LockAsync(folder, ct);
                if (EtcdStoreMarker.Read(folder) is { IsReplicated: true })
                    throw new CliException(
                        ExitCode.Conflict,
                        $"Node {node.Name} is a manager, and {folder} has a copy of the cluster's state.",
                        $"Start it, and run 'gantry node demote {node.Name}' first. If the cluster no longer exists, or this machine is a clone, instead delete {EtcdStoreMarker.FileName} there."
                    );
                var printer = new Printer(environment);
                if (
                    !parseResult.GetValue(yes)
                    && !await ConfirmationPrompt.ConfirmAsync(
                        printer,
                        $"Remove all containers of node {node.Name} and the data directory {folder}?",
                        ct
                    )
                )
                    return ExitCode.Error;

                var address = EngineAddress.From(
                    configuration.FindValue(engine),
                    configuration.GetVariable("DOCKER_HOST")
                );
                using var docker = new DockerEngine(address, TimeProvider.System);
                var (containers, networks) = await RemoveAsync(docker, node.ClusterId, ct);
                await new PortRouteReconciler(
                    node.ClusterId[..RandomId.ShownLength],
                    NullLogger<PortRouteReconciler>.Instance
                ).RemoveAllAsync(ct);
                var firstId = new NodeCredentialsStore(folder).FindFirstId() ?? node.Id;
                var meshName = WorkerComponents.GetMeshInterfaceName(firstId);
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
                if (MachineMemory.CreateFolder("/", node.ClusterId, address) is { } memory)
                    Directory.Delete(memory, recursive: true);
                Directory.Delete(folder, recursive: true);
                printer.WriteLine(
                    $"Removed {containers} containers, {networks} networks, the firewall rules and the data directory {folder}."
                );
                printer.WriteNote(
                    $"If this machine was a clone of {node.Name}, run 'gantry node update {node.Name} --forget-clones'. Otherwise remove the node with 'gantry node rm {node.Name}'."
                );
                return ExitCode.Ok;
            }
        );
        return command;
    }

    private static async Task<IDisposable> LockAsync(string folder, CancellationToken ct)
    {
        try
        {
            return await WorkerSingleInstanceLock.AcquireAsync(folder, TimeSpan.Zero, TimeProvider.System, ct);
        }
        catch (NodeException ex)
        {
            throw NodeProcess.ToCliException(ex);
        }
    }

    private static async Task<(int Containers, int Networks)> RemoveAsync(
        DockerEngine engine,
        string clusterId,
        CancellationToken ct
    )
    {
        var ours = EngineObjectFilter.FromLabel($"{GantryObjectLabels.Cluster}={clusterId}");
        var containers = await engine.Containers.ListAsync(ours, all: true, ct);

        // A database must close its files: its volume stays, and may be used again.
        await Task.WhenAll(containers.Select(container => OrphanContainerRemover.StopAsync(engine, container.Id, ct)));
        foreach (var container in containers)
            await engine.Containers.RemoveAsync(container.Id, force: true, volumes: false, ct);
        var networks = await engine.Networks.ListAsync(ours, ct);
        foreach (var network in networks)
            await engine.Networks.RemoveAsync(network.Id, ct);
        return (containers.Count, networks.Count);
    }
}
