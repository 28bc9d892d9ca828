using System.Net;
using Gantry.Host.Files;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Nodes.Platform;
using Gantry.Nodes.Settings;
using Gantry.Wire;
using Gantry.Worker.Commands;
using Gantry.Worker.Concurrency;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Imports;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Probes;
using Gantry.Worker.ProjectFiles;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Gantry.Worker.Volumes.Backups;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>Creates all parts of a worker, in the order in which they start.</summary>
internal sealed class WorkerComponents : IDisposable
{
    // Six concurrent starts on two cores start sixty containers in 0.95 of the time that four take, because an engine
    // often waits for disk and kernel.
    private const int StartsPerCore = 3;

    private readonly TaskRunnerContext _context;

    /// <param name="meshKey">Null if WireGuard is not installed.</param>
    public WorkerComponents(
        WorkerSettings settings,
        WorkerIdentity identity,
        string clusterId,
        IManagerClient managerClient,
        RepositoryConnector repositories,
        WireGuardKey? meshKey,
        NodePlatform platform
    )
    {
        var (engine, network, time, logs) = (platform.Engine, platform.Network, platform.Time, platform.Logs);
        var procFolder = platform.GetPath("/proc");
        Identity = identity with
        {
            Process = IdGenerator.CreateSecure().CreateTaskId().ToString(),
            Mesh = meshKey?.Identity,
            Version = platform.Process.Version,
        };

        var machineFolder = MachineMemory.CreateFolder(platform.Root, clusterId, settings.Engine);
        var stateFiles = new WorkerStateFiles(
            settings.DataDirectory,
            machineFolder,
            time,
            logs.CreateLogger<WorkerStateFiles>()
        );
        Contact = new ManagerContactTracker(time) { SilenceBeforeStart = stateFiles.LoadSilence() };
        var secrets = new SavedSecretStore(
            stateFiles.Secrets,
            (kind, name, version, ct) => managerClient.GetSecretAsync(Identity.Id, kind, name, version, ct),
            Contact,
            time
        );
        var dns = new DnsServer(
            DnsSettings.Default with
            {
                Loopback = settings.DnsListen,
            },
            time,
            new Random(),
            logs.CreateLogger<DnsServer>(),
            new ClusterNameCache(ct => managerClient.ListServiceAddressesAsync(Identity.Id, ct), time)
        );
        var ports = network.CreatePortRules(clusterId[..RandomId.ShownLength]);
        var published = new PublishedBackendAddresses();
        Routes = new ServiceDiscoveryReconciler(
            dns,
            network,
            ports,
            published,
            stateFiles.Save,
            time,
            logs.CreateLogger<ServiceDiscoveryReconciler>()
        );
        var state = stateFiles.LoadRoutes();
        if (state is not null)
            Routes.Restore(state, state.AssumeMesh($"{Identity.Id}"));

        var firstId = MachineMemory.ResolveFirstId(machineFolder, settings.DataDirectory, Identity.Id);
        var meshName = GetMeshInterfaceName(firstId);
        var networks = new NodeNetworkProvisioner(engine, clusterId, network.ListRanges, Routes.Follow);
        var mesh = new MeshReconciler(
            Identity.Id,
            network.CreateMeshInterface(meshName, meshKey),
            () => Routes.Networks,
            () => networks.NextCreation,
            Routes.Follow,
            time,
            logs.CreateLogger<MeshReconciler>()
        );
        if (state?.Mesh is { } saved)
            mesh.Restore(saved, firstId, advertised =>
                Identity.HasMoved(advertised, stateFiles.LoadAddresses(), network.ListAddresses())
            );
        var pulled = new PulledImages(stateFiles.LoadImages(), stateFiles.Save);
        var images = new NodeImagePuller(
            engine,
            GetRegistryLoginAsync,
            new ImageTransferClient(
                engine,
                ct => managerClient.OpenImageStreamAsync(Identity.Id, ct),
                settings.DataDirectory,
                time
            ),
            pulled,
            time,
            logs.CreateLogger<NodeImagePuller>()
        );
        var imageCollector = new ImageGarbageCollector(
            engine,
            pulled,
            new RegistryImageCheck(engine, GetRegistryLoginAsync, time),
            HostDiskUsageReader.GetUsedShare,
            time,
            logs.CreateLogger<ImageGarbageCollector>()
        );
        var usageReader = new ContainerUsageReader(procFolder);
        var keptLogs = new KeptLogStore(
            settings.DataDirectory,
            settings.LogRetention,
            time,
            logs.CreateLogger<KeptLogStore>()
        );
        var logSaver = new ContainerLogSaver(engine, keptLogs, time, logs.CreateLogger<ContainerLogSaver>());
        var volumes = new NodeVolumeProvisioner(engine, clusterId, logSaver);
        _context = new TaskRunnerContext(
            engine,
            clusterId,
            images,
            networks,
            volumes,
            new ProbeRunner(engine, network, time),
            new TaskStatusOutbox(),
            new ConcurrencyGate(StartsPerCore * Environment.ProcessorCount),
            Identity
        )
        {
            Files = new TaskSecretFiles(platform.GetPath(TaskSecretFiles.GetFolder(firstId)), secrets.GetAsync),
            ProjectMounts = new ProjectMountProvisioner(
                engine,
                volumes,
                new ProjectTreeCache(
                    Path.GetFullPath(Path.Combine(settings.DataDirectory, "project-files")),
                    ct => managerClient.OpenImageStreamAsync(Identity.Id, ct),
                    time
                ),
                time
            ),
            VolumeContents = new VolumeArchiver(
                engine,
                volumes,
                new ContainerPauser(
                    engine,
                    volumes,
                    Path.Combine(settings.DataDirectory, "paused"),
                    platform.Process.StartPauseWatchdog,
                    time
                ),
                settings.DataDirectory,
                time
            ),
            Contact = Contact,
            SavedTasks = stateFiles.Tasks,
            HostNetwork = network,
            Processes = new HostProcesses(usageReader, platform.Process),
            HostFolders = new HostFolderInspector(platform.Root, time),
            LogSaver = logSaver,
            Published = published,
            StartingDnsClients = dns.Starting,
        };
        Tasks = new NodeTaskReconciler(_context, Routes.Follow, time, logs.CreateLogger<NodeTaskReconciler>());
        Engine = new EngineWatcher(_context, Tasks, time, logs.CreateLogger<EngineWatcher>());
        var host = new HostUsageSampler(
            new HostUsageReader(procFolder),
            new HostIoReader(procFolder, platform.GetPath("/sys")),
            time
        );
        var usage = new TaskUsageSampler(() => Tasks.Current, usageReader, time);
        var imageWatch = new NodeImageWatcher(engine, time, logs.CreateLogger<NodeImageWatcher>());
        Status = new NodeStatusCollector(
            _context,
            Engine,
            imageWatch,
            () => host.NodeUsage,
            usage.GetLoads,
            network.ListAddresses,
            time
        );
        Ingress = new IngressProcessSupervisor(
            settings.Ingress,
            new IngressRuntimeFolder(platform.GetPath($"{IngressRuntimeFolder.Parent}/{firstId}")),
            settings.DataDirectory,
            new IngressSecretResolver(secrets.GetAsync),
            time,
            logs.CreateLogger<IngressProcessSupervisor>()
        )
        {
            SelectBackends = service =>
                mesh.PreferReachable(Contact.IsCutOff ? service.Fallbacks ?? service.Backends : service.Backends),
        };
        var provisioned = new ProvisionedServices(
            settings.Provisioning,
            meshName,
            () => mesh.Assigned?.Nodes.Select(n => $"{NodeSubnetCalculator.GetNodeAddress(IPNetwork.Parse(n.Range))}"),
            time,
            logs.CreateLogger<ProvisionedServices>()
        );
        var networkStatus = new NodeNetworkStatusReader(Routes, ports, mesh, dns, Ingress, Tasks);
        var commands = new NodeCommandTable();
        var logStream = new TaskLogStream(_context, Tasks, keptLogs, time);
        commands.AddStream<NodeCommand.ReadLogs>(logStream.RunAsync);
        commands.AddStream<NodeCommand.ReadKeptLogs>(logStream.RunAsync);
        commands.AddStream<NodeCommand.Exec>(new ExecStream(_context, Tasks, time).RunAsync);
        commands.Add<NodeCommand.ReadTaskUsage, IReadOnlyList<TaskResourceUsage>>(
            (_, _) => Task.FromResult(usage.Read(Identity.Name))
        );
        commands.Add<NodeCommand.ReadBackendTraffic, IReadOnlyList<BackendTraffic>>(
            (read, call) => Ingress.ReadBackendsAsync(read.Addresses, call.Aborted)
        );
        commands.Add<NodeCommand.ReadNetworkStatus, NodeNetworkStatus>(
            (_, call) => networkStatus.ReadAsync(call.Aborted)
        );
        new TunnelCommands(engine, Tasks, repositories.WorkFolder, time).AddTo(commands);
        new ImageCommands(_context, imageCollector).AddTo(commands);
        new VolumeCommands(_context, repositories, time).AddTo(commands);
        new ProvisioningCommands(provisioned, engine.Json).AddTo(commands);
        new ImportCommands(engine, engine.Json, volumes, time).AddTo(commands);
        platform.Process.CreateUpgrader(Ingress.IsCurrentAsync).AddTo(commands);
        commands.ThrowIfIncomplete();
        Session = new WorkerSession(
            managerClient,
            Identity,
            _context,
            Tasks,
            Routes,
            mesh,
            Ingress,
            imageCollector,
            Status,
            new NodeCommandServer(
                managerClient,
                Identity.Id,
                commands,
                settings.Provisioning.RefusesOperations,
                logs.CreateLogger<NodeCommandServer>()
            ),
            Contact,
            stateFiles,
            secrets,
            time,
            logs.CreateLogger<WorkerSession>()
        );
        Parts =
        [
            stateFiles,
            Tasks,
            Engine,
            dns,
            mesh,
            Routes,
            Ingress,
            host,
            imageCollector,
            imageWatch,
            keptLogs,
            provisioned,
            secrets,
            new SavedRouteRestorer(stateFiles, Routes, Ingress, Contact, time),
            new ManagerDisconnectMonitor(Contact, Tasks, UpdateRoutingAsync, time),
            Session,
        ];

        Task UpdateRoutingAsync(bool isCutOff, CancellationToken ct)
        {
            Routes.UseFallbacks(isCutOff);
            return mesh.SuspectPeersAsync(isCutOff, ct);
        }

        async Task<EngineRegistryAuth?> GetRegistryLoginAsync(string host, string? stack, CancellationToken ct)
        {
            return await managerClient.GetRegistryLoginAsync(Identity.Id, host, stack, ct) is { } login
                ? EngineRegistryAuth.FromLogin(login)
                : null;
        }
    }

    /// <summary>The interface that leads to other nodes.</summary>
    // Several workers may share a machine, and wireguard-go has a socket of that name in one folder for all.
    public static string GetMeshInterfaceName(NodeId node) => $"gantry{node.ToString()[..RandomId.ShownLength]}";

    public WorkerIdentity Identity { get; }

    public NodeTaskReconciler Tasks { get; }

    public EngineWatcher Engine { get; }

    public ServiceDiscoveryReconciler Routes { get; }

    public IngressProcessSupervisor Ingress { get; }

    public WorkerSession Session { get; }

    public NodeStatusCollector Status { get; }

    public ManagerContactTracker Contact { get; }

    public IReadOnlyList<BackgroundService> Parts { get; }

    public void Dispose()
    {
        foreach (var component in Parts)
            component.Dispose();
        _context.Networks.Dispose();
        _context.Probes.Dispose();
    }
}
