using System.Net;
using Gantry.Cli.Client;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Networks;
using Gantry.Model.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Imports;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Ingress;
using Gantry.Worker.Memory;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Probes;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session;
using Gantry.Worker.Session.Https;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Creates all parts of a worker, in the order in which they start.</summary>
internal sealed class WorkerComponents : IDisposable
{
    // Six concurrent starts on two cores start sixty containers in 0.95 of the time that four take, because an engine
    // often waits for disk and kernel.
    private const int StartsPerCore = 3;

    private const string ProcFolder = "/proc";

    /// <summary>These folders also contain private keys.</summary>
    private const string IngressFolders = "/run/gantry/ingress";

    private readonly DockerEngine _engine;
    private readonly TaskRunnerContext _context;
    private readonly ContainerExitWatcher _exits = new();

    /// <param name="meshKey">Null if WireGuard is not installed.</param>
    public WorkerComponents(
        WorkerSettings settings,
        WorkerIdentity identity,
        string clusterId,
        IManagerClient managerClient,
        WireGuardKey? meshKey,
        TimeProvider time,
        ILoggerFactory logs
    )
    {
        Identity = identity with
        {
            Process = IdGenerator.CreateSecure().CreateTaskId().ToString(),
            Mesh = meshKey?.Identity,
            Version = ProductVersion.Text,
        };
        _engine = new DockerEngine(settings.Engine, time);
        var stateFiles = new WorkerStateFiles(settings.DataDirectory, time, logs.CreateLogger<WorkerStateFiles>());
        var dns = new DnsServer(
            DnsSettings.Default with
            {
                Loopback = settings.DnsListen,
            },
            time,
            new Random(),
            logs.CreateLogger<DnsServer>()
        );
        var ports = new PortRouteReconciler(
            clusterId[..RandomId.ShownLength],
            logs.CreateLogger<PortRouteReconciler>()
        );
        var published = new PublishedBackendAddresses();
        Routes = new ServiceDiscoveryReconciler(
            dns,
            ports,
            published,
            stateFiles.Save,
            time,
            logs.CreateLogger<ServiceDiscoveryReconciler>()
        );
        var state = stateFiles.LoadRoutes();
        if (state is not null)
            Routes.Restore(state);

        var firstId = new NodeCredentialsStore(settings.DataDirectory).FindFirstId() ?? Identity.Id;
        var meshName = GetMeshInterfaceName(firstId);
        var networks = new NodeNetworkProvisioner(
            _engine,
            clusterId,
            UsedSubnetDetector.GetInterfaceRanges,
            Routes.Follow
        )
        {
            Entries = () => [meshName, .. InterfaceAddressReader.ListInterfaces()],
        };
        var mesh = new MeshReconciler(
            Identity.Id,
            new MeshInterface(meshName, meshKey),
            () => Routes.Networks,
            () => networks.NextMade,
            Routes.Follow,
            time,
            logs.CreateLogger<MeshReconciler>()
        );
        mesh.Restore(state?.Mesh, firstId);
        var pulled = new PulledImages(stateFiles.LoadImages(), stateFiles.Save);
        var images = new NodeImagePuller(
            _engine,
            GetRegistryLoginAsync,
            new ImageTransferClient(
                _engine,
                ct => managerClient.OpenImageStreamAsync(Identity.Id, ct),
                settings.DataDirectory,
                time
            ),
            pulled,
            time,
            logs.CreateLogger<NodeImagePuller>()
        );
        var imageCollector = new ImageGarbageCollector(
            _engine,
            pulled,
            HostDiskUsageReader.GetUsedShare,
            time,
            logs.CreateLogger<ImageGarbageCollector>()
        );
        var usageReader = new ContainerUsageReader(ProcFolder);
        var volumes = new NodeVolumeProvisioner(_engine, clusterId);
        _context = new TaskRunnerContext(
            _engine,
            clusterId,
            images,
            networks,
            volumes,
            new ProbeRunner(_engine, time),
            new TaskStatusOutbox(),
            new ContainerStartLimiter(StartsPerCore * Environment.ProcessorCount),
            Identity
        )
        {
            Files = new TaskSecretFiles(TaskSecretFiles.GetFolder(firstId), (kind, name, version, ct) =>
                managerClient.GetSecretAsync(Identity.Id, kind, name, version, ct)
            ),
            VolumeContents = new VolumeArchiver(_engine, volumes, settings.DataDirectory, time),
            Published = published,
            StartOnSeveralNetworks = dns.Starting.TrackAsync,
            HasProcess = container => usageReader.IsRunning(container.Pid, container.Id),
            WhenProcessEnds = _exits.Watch,
        };
        Tasks = new NodeTaskReconciler(_context, Routes.Follow, time, logs.CreateLogger<NodeTaskReconciler>());
        Engine = new EngineWatcher(_context, Tasks, time, logs.CreateLogger<EngineWatcher>());
        var host = new HostUsageSampler(new HostUsageReader(ProcFolder), new HostIoReader(ProcFolder, "/sys"), time);
        var usage = new TaskUsageSampler(() => Tasks.Current, usageReader, time);
        var imageWatch = new NodeImageWatcher(_engine, time, logs.CreateLogger<NodeImageWatcher>());
        Status = new NodeStatusCollector(_context, Engine, imageWatch, () => host.NodeUsage, usage.GetLoads, time);
        Ingress = new IngressProcessSupervisor(
            settings.Ingress,
            new IngressRuntimeFolder($"{IngressFolders}/{firstId}"),
            settings.DataDirectory,
            new IngressSecretResolver(
                (kind, name, version, ct) => managerClient.GetSecretAsync(Identity.Id, kind, name, version, ct)
            ),
            time,
            logs.CreateLogger<IngressProcessSupervisor>()
        );
        var provisioned = new ProvisionedServices(
            settings.Provisioning,
            meshName,
            () => mesh.Assigned?.Nodes.Select(n => $"{NodeSubnetCalculator.GetNodeAddress(IPNetwork.Parse(n.Range))}"),
            time,
            logs.CreateLogger<ProvisionedServices>()
        );
        var streamHandler = new ManagerStreamRequestHandler(
            managerClient,
            Identity,
            _context,
            Tasks,
            new NodeNetworkStatusReader(Routes, ports, mesh, dns, Ingress, Tasks),
            usage,
            imageCollector,
            UpgradeWatchdog.CreateUpgrader(Ingress.IsCurrentAsync, time),
            new NodeCommandRunner(
                settings.Provisioning,
                provisioned,
                _engine.Json,
                new ImportCommandHandler(_engine, _engine.Json, volumes, time)
            ),
            time,
            logs.CreateLogger<ManagerStreamRequestHandler>()
        );
        Contact = new ManagerContactTracker(time);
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
            streamHandler,
            Contact,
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
            usage,
            imageCollector,
            imageWatch,
            provisioned,
            new ManagerDisconnectMonitor(Contact, Tasks, time),
            new IdleMemoryTrimmer(time),
            Session,
        ];

        async Task<EngineRegistryAuth?> GetRegistryLoginAsync(string host, CancellationToken ct)
        {
            return await managerClient.GetRegistryLoginAsync(Identity.Id, host, ct) is { } login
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
        _context.Turns.Dispose();
        _exits.Dispose();
        _engine.Dispose();
    }
}
