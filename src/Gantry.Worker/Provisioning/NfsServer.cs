using Gantry.Host.Files;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>Exports this node's shared volumes with nfs-ganesha. Not for concurrent use.</summary>
/// <param name="getNodeAddresses">Returns the mesh addresses of all nodes; null while they are unknown.</param>
internal sealed class NfsServer(
    ProvisioningSettings settings,
    IHostServiceManager services,
    Func<IEnumerable<string>?> getNodeAddresses,
    TimeProvider time
)
{
    private const string ServiceName = "gantry-nfs";
    private const string Program = "ganesha.nfsd";
    private const UnixFileMode FolderMode = (UnixFileMode)0b111_101_101;

    private static readonly TimeSpan ExportTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly ProvisioningStateFile<NfsServerState> _state = new(
        Path.Combine(settings.StateFolder, "exports.json"),
        ProvisioningStateJsonContext.Default.NfsServerState
    );

    public bool IsProvisioned => _state.Read() is not null;

    private string Folder => Path.Combine(settings.StateFolder, "nfs");

    private string ConfigPath => Path.Combine(Folder, "ganesha.conf");

    /// <returns>The exported folder.</returns>
    public async Task<string> ExportAsync(NodeCommand.CreateExport command, CancellationToken ct)
    {
        _ = FindProgram();
        var state = _state.Read() ?? new NfsServerState(command.Address, []);
        var others = state.Exports.Where(other => other.Name != command.Name).ToList();
        var export = state.Find(command.Name)
            ?? new NfsExport(
                command.Name,
                SharedFolderResolver.Resolve(settings.SharedFolder, command.Folder, others),
                others.Select(other => other.Id).DefaultIfEmpty().Max() + 1
            );
        if (command.HasData && !Directory.Exists(export.Folder))
            throw new NodeOperationException(DescribeMissing(export));

        // The worker's umask would keep containers that are not root out of a new folder.
        if (!Directory.Exists(export.Folder) && !OperatingSystem.IsWindows())
            Directory.CreateDirectory(export.Folder).UnixFileMode = FolderMode;
        _state.Write(state = state with { Exports = [.. others.Append(export).OrderBy(each => each.Id)] });
        await ApplyAsync(state, isForced: true, ct);
        return await WaitForAsync(state, export.Name, isExported: true, ct)
            ? export.Folder
            : throw new NodeOperationException(
                $"nfs-ganesha does not export {export.Folder}. It needs the package nfs-ganesha-vfs, and a file system such as ext4 or XFS. Its last output: {await services.ReadLastOutputAsync(ServiceName, ct)}"
            );
    }

    /// <returns>Why clients cannot use the export; null if they can.</returns>
    public async Task<string?> FindDriftAsync(string name, CancellationToken ct)
    {
        if (_state.Read() is not { } state || state.Find(name) is not { } export)
            return "It no longer has this export.";
        if (!Directory.Exists(export.Folder))
            return DescribeMissing(export);

        return await WaitForAsync(state, name, isExported: true, ct)
            ? null
            : $"nfs-ganesha does not export {export.Folder}. Its last output: {await services.ReadLastOutputAsync(ServiceName, ct)}";
    }

    /// <returns>The folder that was exported; null if there was none.</returns>
    public async Task<string?> RemoveAsync(NodeCommand.RemoveExport command, CancellationToken ct)
    {
        if (_state.Read() is not { } state || state.Find(command.Name) is not { } export)
            return null;

        state = state with { Exports = [.. state.Exports.Where(other => other != export)] };
        await (state.Exports.Count == 0 ? StopAsync(ct) : ApplyAsync(state, isForced: false, ct));
        if (!await WaitForAsync(state, export.Name, isExported: false, ct))
            throw new NodeOperationException($"nfs-ganesha still exports {export.Folder}.") { IsTransient = true };
        if (command.DeletesData)
            MountTable.DeleteFolder(export.Folder);

        // Last, so that an attempt that is interrupted can be repeated.
        if (state.Exports.Count == 0)
            _state.Delete();
        else
            _state.Write(state);
        return export.Folder;
    }

    /// <summary>Starts the server if it does not run, and lets it follow the nodes of the cluster.</summary>
    public Task ReconcileAsync(CancellationToken ct) =>
        _state.Read() is { } state ? ApplyAsync(state, isForced: false, ct) : Task.CompletedTask;

    /// <summary>Stops the server and removes its firewall rules. The exported folders stay.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        await services.StopAsync(ServiceName, ct);
        await HostProgram.RunAsync(["nft", "-f", "-"], ct, NfsServerState.FormatFirewallRemoval());
        if (Directory.Exists(Folder))
            Directory.Delete(Folder, recursive: true);
    }

    private static string FindProgram() =>
        ProgramLocator.FindInPath(Program)
        ?? throw new NodeOperationException(
            $"{Program} is not installed. Install the packages nfs-ganesha and nfs-ganesha-vfs on the node."
        );

    private static string DescribeMissing(NfsExport export) =>
        $"Its folder {export.Folder} is missing. It is not created again, because it had data. Mount or restore it, or create it to start empty.";

    private async Task ApplyAsync(NfsServerState state, bool isForced, CancellationToken ct)
    {
        // Without the list of nodes, a new configuration would lock out those that have the exports mounted.
        if (getNodeAddresses() is not { } nodes)
            return;

        List<string> clients = [.. nodes.Union([state.Address]).Order(StringComparer.Ordinal)];
        var recovery = Directory.CreateDirectory(Path.Combine(Folder, "recovery")).FullName;

        // A folder that returns, for example with its disk, changes the configuration and so is exported again.
        var present = state with { Exports = [.. state.Exports.Where(export => Directory.Exists(export.Folder))] };
        var config = present.FormatConfig(clients, recovery);
        var isRunning = await services.IsRunningAsync(ServiceName, ct);
        var isCurrent = File.Exists(ConfigPath) && await File.ReadAllTextAsync(ConfigPath, ct) == config;
        await NodeAddressBinder.EnsureAddressAsync(state.Address, ct);
        if (isRunning && isCurrent && !isForced)
            return;

        if (!isRunning)
            NodeAddressBinder.RequireFreePorts(ProvisionedResource.NfsPort);
        await HostProgram.RunAsync(["nft", "-f", "-"], ct, NfsServerState.FormatFirewallRules(clients));
        await File.WriteAllTextAsync(ConfigPath, config, ct);
        await (isRunning ? services.ReloadAsync(ServiceName, ct) : services.StartAsync(CreateService(), ct));
    }

    // At shutdown it must outlast the engine, whose mounts of its exports would hang otherwise.
    private HostServiceSpec CreateService() =>
        new(
            ServiceName,
            [
                FindProgram(),
                "-F",
                "-f",
                ConfigPath,
                "-p",
                Path.Combine(Folder, "ganesha.pid"),
                "-L",
                "STDERR",
                "-N",
                "NIV_WARN",
            ],
            ["Before=docker.service", "LimitNOFILE=1048576"]
        );

    private async Task<bool> WaitForAsync(NfsServerState state, string name, bool isExported, CancellationToken ct)
    {
        for (var since = time.GetTimestamp(); time.GetElapsedTime(since) < ExportTimeout; )
        {
            if (await NfsExportProbe.IsExportedAsync(state.Address, name, ct) == isExported)
                return true;
            if (!await services.IsRunningAsync(ServiceName, ct))
                return !isExported;
            await Task.Delay(PollInterval, time, ct);
        }

        return false;
    }
}
