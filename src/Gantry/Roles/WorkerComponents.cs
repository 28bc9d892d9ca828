using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Ingress;
using Gantry.Worker.Memory;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Probes;
using Gantry.Worker.Session;
using Gantry.Worker.Tasks;
using Gantry.Worker.Volumes;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gantry.Roles;

/// <summary>Creates all parts of a worker, in the order in which they start.</summary>
internal sealed class WorkerComponents : IDisposable
{
    // Six on two cores start sixty containers in 0.95 of the time that four take, because an engine often waits for
    // disk and kernel.
    private const int StartsPerCore = 3;

    private const string ProcFolder = "/proc";

    /// <summary>Private keys are in there too.</summary>
    private const string IngressFolders = "/run/gantry/ingress";

    private readonly DockerEngine _engine;
    private readonly TaskRunnerContext _node;
    private readonly ContainerExitWatcher _exits = new();

    /// <param name="meshKey">Null if WireGuard is not installed.</param>
    public WorkerComponents(
        WorkerSettings settings, WorkerIdentity identity, string clusterId, IManagerClient link, WireGuardKey? meshKey, TimeProvider time, ILoggerFactory logs)
    {
        Identity = identity with { Process = IdGenerator.CreateSecure().CreateTaskId().ToString(), Mesh = meshKey?.Identity };
        _engine = new DockerEngine(settings.Engine, time);
        var memory = new WorkerStateFiles(settings.DataDirectory, time, logs.CreateLogger<WorkerStateFiles>());
        var dns = new DnsServer(DnsSettings.Default with { Loopback = settings.DnsListen }, time, new Random(), logs.CreateLogger<DnsServer>());
        var ports = new PortRouteReconciler(clusterId[..RandomId.ShownLength], logs.CreateLogger<PortRouteReconciler>());
        var published = new PublishedBackendAddresses();
        Routes = new ServiceDiscoveryReconciler(dns, ports, published, memory.Save, time, logs.CreateLogger<ServiceDiscoveryReconciler>());
        var known = memory.LoadRoutes();
        if (known is not null)
            Routes.Restore(known);

        var meshName = GetMeshInterfaceName(Identity.Id);
        var networks = new NodeNetworkProvisioner(_engine, clusterId, UsedSubnetDetector.GetInterfaceRanges, Routes.Follow) { Entries = () => [meshName, .. InterfaceAddressReader.ListInterfaces()] };
        var mesh = new MeshReconciler(Identity.Id, new MeshInterface(meshName, meshKey), () => Routes.Networks, () => networks.NextMade, Routes.Follow, time, logs.CreateLogger<MeshReconciler>());
        mesh.Restore(known?.Mesh);
        var pulled = new PulledImages(memory.LoadImages(), memory.Save);
        var images = new NodeImagePuller(_engine, GetRegistryLoginAsync, new ImageTransferClient(_engine, ct => link.OpenImageStreamAsync(Identity.Id, ct), settings.DataDirectory, time), pulled, time, logs.CreateLogger<NodeImagePuller>());
        var collection = new ImageGarbageCollector(_engine, pulled, HostDiskUsageReader.GetUsedShare, time, logs.CreateLogger<ImageGarbageCollector>());
        var processes = new ContainerUsageReader(ProcFolder);
        var volumes = new NodeVolumeProvisioner(_engine, clusterId);
        _node = new TaskRunnerContext(
            _engine, clusterId, images, networks, volumes,
            new ProbeRunner(_engine, time), new TaskStatusOutbox(), new ContainerStartLimiter(StartsPerCore * Environment.ProcessorCount), Identity)
        {
            Files = new TaskSecretFiles(TaskSecretFiles.GetFolder(Identity.Id), (kind, name, version, ct) => link.GetSecretAsync(Identity.Id, kind, name, version, ct)),
            VolumeContents = new VolumeArchiver(_engine, volumes, settings.DataDirectory, time),
            Published = published,
            StartOnSeveralNetworks = dns.Starting.TrackAsync,
            HasProcess = container => processes.IsRunning(container.Pid, container.Id),
            WhenProcessEnds = _exits.Watch,
        };
        Tasks = new NodeTaskReconciler(_node, Routes.Follow, time, logs.CreateLogger<NodeTaskReconciler>());
        Engine = new EngineWatcher(_node, Tasks, time, logs.CreateLogger<EngineWatcher>());
        var host = new HostUsageSampler(new HostUsageReader(ProcFolder), new HostIoReader(ProcFolder, "/sys"), time);
        var usage = new TaskUsageSampler(() => Tasks.Current, processes, time);
        var imageWatch = new NodeImageWatcher(_engine, time, logs.CreateLogger<NodeImageWatcher>());
        var vitals = new NodeStatusCollector(_node, Engine, imageWatch, () => host.NodeUsage, usage.GetLoads);
        Ingress = new IngressProcessSupervisor(settings.Ingress, new IngressRuntimeFolder($"{IngressFolders}/{Identity.Id}"), settings.DataDirectory, new IngressSecretResolver((kind, name, version, ct) => link.GetSecretAsync(Identity.Id, kind, name, version, ct)), time, logs.CreateLogger<IngressProcessSupervisor>());
        var answers = new ManagerStreamRequestHandler(link, Identity, _node, Tasks, new NodeNetworkStatusReader(Routes, ports, mesh, dns, Ingress, Tasks), usage, collection, time, logs.CreateLogger<ManagerStreamRequestHandler>());
        var contact = new ManagerContactTracker(time);
        Session = new WorkerSession(
            link, Identity, _node, Tasks, Routes, mesh, Ingress, collection, vitals, answers, contact, time, logs.CreateLogger<WorkerSession>());
        Parts = [memory, Tasks, Engine, dns, mesh, Routes, Ingress, host, usage, collection, imageWatch, new ManagerDisconnectMonitor(contact, Tasks, time), new IdleMemoryTrimmer(time), Session];

        async Task<EngineRegistryAuth?> GetRegistryLoginAsync(string host, CancellationToken ct)
        {
            return await link.GetRegistryLoginAsync(Identity.Id, host, ct) is { } login ? EngineRegistryAuth.FromLogin(login) : null;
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

    public IReadOnlyList<BackgroundService> Parts { get; }

    public void Dispose()
    {
        foreach (var part in Parts)
            part.Dispose();
        _node.Networks.Dispose();
        _node.Probes.Dispose();
        _node.Turns.Dispose();
        _exits.Dispose();
        _engine.Dispose();
    }
}
