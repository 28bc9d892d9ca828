using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;
using Gantry.Host.Files;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;
using Gantry.Wire;
using Gantry.Worker.Provisioning.HostServices;

namespace Gantry.Worker.Provisioning;

/// <summary>Installs, runs and removes this node's K3s server or agent. Not for concurrent use.</summary>
internal sealed class K3sNode(
    ProvisioningSettings settings,
    IHostServiceManager services,
    string meshInterface,
    TimeProvider time
)
{
    private static readonly TimeSpan ReadyTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);

    private readonly ProvisioningStateFile<K3sInstallation> _state = new(
        Path.Combine(settings.StateFolder, "k3s.json"),
        ProvisioningStateJsonContext.Default.K3sInstallation
    );

    private (DateTime ModifiedAt, long Length) _verifiedBinary;

    public bool IsProvisioned => _state.Read() is not null;

    private string Binary => Path.Combine(settings.StateFolder, "k3s");

    private bool HasMesh => Directory.Exists($"/proc/sys/net/ipv4/conf/{meshInterface}");

    /// <summary>Returns when the Kubernetes node is ready.</summary>
    public async Task<ResourceCredentials?> InstallAsync(
        NodeCommand.InstallK3s command,
        Func<string, Task> log,
        CancellationToken ct
    )
    {
        var installation = new K3sInstallation(
            command with
            {
                Tokens = null,
            },
            Binary,
            Path.Combine(settings.K3sFolder, command.Cluster),
            meshInterface
        );
        var isRunning = await services.IsRunningAsync(K3sInstallation.ServiceName, ct);
        Validate(installation, isRunning);
        await EnsureBinaryAsync(installation, log, ct);
        WriteTokens(installation, command.Tokens);
        _state.Write(installation);
        if (!isRunning)
        {
            await log(
                $"Starting the K3s {(command.IsServer ? "server" : "agent")} with its data in {installation.Folder}."
            );
            await services.StartAsync(installation.ToService(), ct);
        }

        await WaitUntilReadyAsync(installation, ct);
        return command.ServerAddress is null ? ReadCredentials(installation) : null;
    }

    /// <returns>How the node differs from what was installed; null if it does not.</returns>
    public async Task<string?> FindDriftAsync(string cluster, CancellationToken ct) =>
        Find(cluster) is not { } installation ? "K3s is no longer installed."
        : !Directory.Exists(installation.Folder) ? DescribeMissing(installation)
        : !await IsBinaryIntactAsync(installation, ct) ? "Its K3s binary was replaced or deleted."
        : await services.IsRunningAsync(K3sInstallation.ServiceName, ct) ? null
        : $"K3s does not run. Its last output: {await services.ReadLastOutputAsync(K3sInstallation.ServiceName, ct)}";

    /// <returns>The data folder; null if it does not exist.</returns>
    public async Task<string?> UninstallAsync(NodeCommand.UninstallK3s command, CancellationToken ct)
    {
        var folder = Path.Combine(settings.K3sFolder, command.Cluster);
        var installed = _state.Read();
        if (installed?.Request.Cluster == command.Cluster)
        {
            await StopAsync(ct);
            if (command.DeletesData)
                MountTable.DeleteFolder(folder);
            _state.Delete();
        }

        if ((installed?.Request.Cluster ?? command.Cluster) == command.Cluster && File.Exists(Binary))
            File.Delete(Binary);
        return Directory.Exists(folder) ? folder : null;
    }

    public async Task<NoResult> RemoveNodeAsync(NodeCommand.RemoveK3sNode command, CancellationToken ct)
    {
        if (Find(command.Cluster) is not { } installation)
            return new NoResult();

        var deletion = await HostProgram.TryRunAsync(
            CreateKubectl(
                installation,
                installation.GetKubeconfigPath(),
                ["delete", "node", command.NodeName, "--ignore-not-found"]
            ),
            ct
        );
        return deletion.IsOk
            ? new NoResult()
            : throw new NodeOperationException(
                $"Cannot delete the Kubernetes node: {HostProgram.Shorten(deletion.Errors)}"
            )
            {
                IsTransient = true,
            };
    }

    /// <summary>Starts K3s if it does not run, but never with an empty data folder or another binary.</summary>
    public async Task ReconcileAsync(CancellationToken ct)
    {
        if (
            _state.Read() is { } installation
            && !await services.IsRunningAsync(K3sInstallation.ServiceName, ct)
            && HasMesh
            && Directory.Exists(installation.Folder)
            && await IsBinaryIntactAsync(installation, ct)
        )
            await services.StartAsync(installation.ToService(), ct);
    }

    /// <summary>Stops K3s and its pods. The data folder stays.</summary>
    public async Task StopAsync(CancellationToken ct)
    {
        await services.StopAsync(K3sInstallation.ServiceName, ct);
        if (_state.Read() is { } installation)
            await K3sCleanup.RunAsync(installation.Folder, ct);
    }

    private static string DescribeMissing(K3sInstallation installation) =>
        $"The data folder of K3s, {installation.Folder}, is missing. Mount or restore it, or create it to start empty.";

    private static void WriteTokens(K3sInstallation installation, ResourceCredentials? tokens)
    {
        if (!OperatingSystem.IsWindows())
            Directory.CreateDirectory(
                installation.Folder,
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
        if ((tokens?.ServerToken ?? tokens?.JoinToken) is { } token)
            DurableFile.Write(installation.GetJoinTokenPath(), Encoding.ASCII.GetBytes(token));

        // All servers need the same password. A full token is K10<hash of the CA>::<user>:<password>.
        if (installation.Request.IsServer && (tokens is not null || !File.Exists(installation.GetAgentPasswordPath())))
            DurableFile.Write(
                installation.GetAgentPasswordPath(),
                Encoding.ASCII.GetBytes(
                    tokens?.JoinToken?.Split(':')[^1] ?? RandomNumberGenerator.GetHexString(64, lowercase: true)
                )
            );
    }

    private static ResourceCredentials ReadCredentials(K3sInstallation installation) =>
        new()
        {
            ServerToken = File.ReadAllText(Path.Combine(installation.Folder, "server", "token")).Trim(),
            JoinToken = File.ReadAllText(Path.Combine(installation.Folder, "server", "agent-token")).Trim(),
            Kubeconfig = File.ReadAllText(installation.GetKubeconfigPath()),
        };

    // Without the variable, the binary would unpack itself into its default data folder.
    private static ProcessStartInfo CreateK3s(K3sInstallation installation, string[] arguments)
    {
        var start = HostProgram.CreateStartInfo(installation.Binary, arguments);
        start.Environment["K3S_DATA_DIR"] = installation.Folder;
        start.Environment["HOME"] = installation.Folder;
        return start;
    }

    private static ProcessStartInfo CreateKubectl(
        K3sInstallation installation,
        string kubeconfig,
        string[] arguments
    ) => CreateK3s(installation, ["kubectl", $"--kubeconfig={kubeconfig}", "--request-timeout=20s", .. arguments]);

    private K3sInstallation? Find(string cluster) =>
        _state.Read() is { } installation && installation.Request.Cluster == cluster ? installation : null;

    private void Validate(K3sInstallation installation, bool isRunning)
    {
        if (_state.Read() is { Request.Cluster: var other } && other != installation.Request.Cluster)
            throw new NodeOperationException($"The node still runs the K3s cluster {other}.");
        if (installation.Request.HasData && !Directory.Exists(installation.Folder))
            throw new NodeOperationException(DescribeMissing(installation));
        if (!HasMesh)
            throw new NodeOperationException(
                "K3s needs the WireGuard mesh, which exists once the cluster has two nodes. Check it with 'gantry network check'."
            )
            {
                IsTransient = true,
            };
        if (!isRunning)
            NodeAddressBinder.RequireFreePorts(installation.GetPorts());
    }

    private async Task EnsureBinaryAsync(K3sInstallation installation, Func<string, Task> log, CancellationToken ct)
    {
        var release = installation.Request.Release;
        if (!await IsBinaryIntactAsync(installation, ct))
        {
            await log($"Getting K3s {release.Version}.");
            Directory.CreateDirectory(settings.StateFolder);
            await K3sBinaryInstaller.InstallAsync(release, Binary, ct);
        }

        var version = (await HostProgram.RunAsync(CreateK3s(installation, ["--version"]), ct)).Split('\n')[0];
        if (!version.Split(' ').Contains(release.Version))
            throw new NodeOperationException(
                $"The binary is not K3s {release.Version}. It reports: {HostProgram.Shorten(version)}"
            );
    }

    // Reading 70 MB at every check would be wasteful.
    private async Task<bool> IsBinaryIntactAsync(K3sInstallation installation, CancellationToken ct)
    {
        if (new FileInfo(Binary) is not { Exists: true } file)
            return false;
        if (_verifiedBinary == (file.LastWriteTimeUtc, file.Length) && IsProvisioned)
            return true;
        if (!await K3sBinaryInstaller.IsInstalledAsync(installation.Request.Release, Binary, ct))
            return false;

        _verifiedBinary = (file.LastWriteTimeUtc, file.Length);
        return true;
    }

    private async Task WaitUntilReadyAsync(K3sInstallation installation, CancellationToken ct)
    {
        var kubeconfig = Path.Combine(installation.Folder, "agent", "kubelet.kubeconfig");
        string[] query =
        [
            "get",
            "node",
            installation.Request.NodeName,
            """--output=jsonpath={.status.conditions[?(@.type=="Ready")].status}""",
        ];
        for (var since = time.GetTimestamp(); time.GetElapsedTime(since) < ReadyTimeout; )
        {
            if (
                File.Exists(kubeconfig)
                && (await HostProgram.TryRunAsync(CreateKubectl(installation, kubeconfig, query), ct)).Output == "True"
            )
                return;
            if (!await services.IsRunningAsync(K3sInstallation.ServiceName, ct))
                break;
            await Task.Delay(PollInterval, time, ct);
        }

        throw new NodeOperationException(
            $"K3s did not become ready. Its last output: {await services.ReadLastOutputAsync(K3sInstallation.ServiceName, ct)}"
        )
        {
            IsTransient = true,
        };
    }
}
