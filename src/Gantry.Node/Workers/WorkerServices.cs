using Gantry.Host.Files;
using Gantry.Model.Ids;
using Gantry.Nodes.Platform;
using Gantry.Worker.Concurrency;
using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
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
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gantry.Nodes.Workers;

/// <summary>Composes a worker: its saved state, network, images, volumes and tasks, and its session with the manager.</summary>
internal static class WorkerServices
{
    // Six concurrent starts on two cores start sixty containers in 0.95 of the time that four take, because an engine
    // often waits for disk and kernel.
    private const int StartsPerCore = 3;

    /// <summary>Starts nothing. The host runs <see cref="WorkerComponents.Parts"/>.</summary>
    public static IServiceCollection AddWorker(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton(options.Identity)
            .AddSingleton(options.Manager)
            .AddSingleton(options.Repositories)
            .AddSingleton(options.Platform.Engine)
            .AddSingleton(options.Platform.Engine.Json)
            .AddSingleton(options.Platform.Network)
            .AddSingleton(options.Platform.Process)
            .AddSingleton(options.Platform.Time)
            .AddSingleton(options.Platform.Logs)
            .AddSingleton(typeof(ILogger<>), typeof(Logger<>))
            .AddSingleton(_ => MachineResources.Claim(options))
            .AddSavedState(options)
            .AddServiceDiscovery(options)
            .AddMesh(options)
            .AddIngress(options)
            .AddImages(options)
            .AddKeptLogs(options)
            .AddVolumes(options)
            .AddTasks(options)
            .AddUsage(options)
            .AddProvisioning(options)
            .AddSession(options)
            .AddNodeCommands(options);

    private static IServiceCollection AddSavedState(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton(provider => new WorkerStateFiles(
                options.Settings.DataDirectory,
                provider.GetRequiredService<MachineResources>().Folder,
                options.Platform.Time,
                provider.GetRequiredService<ILogger<WorkerStateFiles>>()
            ))
            .AddSingleton(provider => new ManagerContactTracker(options.Platform.Time)
            {
                SilenceBeforeStart = provider.GetRequiredService<WorkerStateFiles>().LoadSilence(),
            })
            .AddSingleton(provider => new SavedSecretStore(
                provider.GetRequiredService<WorkerStateFiles>().Secrets,
                (kind, name, version, ct) =>
                    options.Manager.GetSecretAsync(options.Identity.Id, kind, name, version, ct),
                provider.GetRequiredService<ManagerContactTracker>(),
                options.Platform.Time
            ))
            .AddSingleton<SavedRouteRestorer>();

    private static IServiceCollection AddServiceDiscovery(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton(_ => new ClusterNameCache(
                ct => options.Manager.ListServiceAddressesAsync(options.Identity.Id, ct),
                options.Platform.Time
            ))
            .AddSingleton<TaskRunnerSet>()
            .AddSingleton(provider => new DnsServer(
                DnsSettings.Default with
                {
                    Loopback = options.Settings.DnsListen,
                },
                options.Platform.Time,
                new Random(),
                provider.GetRequiredService<ILogger<DnsServer>>(),
                provider.GetRequiredService<ClusterNameCache>(),
                provider.GetRequiredService<TaskRunnerSet>()
            ))
            .AddSingleton(_ => options.Platform.Network.CreatePortRules(options.ClusterId[..RandomId.ShownLength]))
            .AddSingleton<PublishedBackendAddresses>()
            .AddSingleton(provider => new ServiceDiscoveryReconciler(
                provider.GetRequiredService<DnsServer>(),
                options.Platform.Network,
                provider.GetRequiredService<IPortRules>(),
                provider.GetRequiredService<PublishedBackendAddresses>(),
                provider.GetRequiredService<WorkerStateFiles>().Save,
                options.Platform.Time,
                provider.GetRequiredService<ILogger<ServiceDiscoveryReconciler>>()
            ))
            .AddSingleton(provider => new NodeNetworkProvisioner(
                options.Platform.Engine,
                options.ClusterId,
                options.Platform.Network.ListRanges,
                provider.GetRequiredService<ServiceDiscoveryReconciler>().Follow
            ));

    private static IServiceCollection AddMesh(this IServiceCollection services, WorkerOptions options) =>
        services.AddSingleton(provider =>
        {
            var routes = provider.GetRequiredService<ServiceDiscoveryReconciler>();
            var networks = provider.GetRequiredService<NodeNetworkProvisioner>();
            var name = MachineResources.GetMeshInterfaceName(provider.GetRequiredService<MachineResources>().FirstId);
            return new MeshReconciler(
                options.Identity.Id,
                options.Platform.Network.CreateMeshInterface(name, options.MeshKey),
                () => routes.Networks,
                () => networks.NextCreation,
                routes.Follow,
                options.Platform.Time,
                provider.GetRequiredService<ILogger<MeshReconciler>>()
            );
        });

    private static IServiceCollection AddIngress(this IServiceCollection services, WorkerOptions options) =>
        services.AddSingleton(provider =>
        {
            var mesh = provider.GetRequiredService<MeshReconciler>();
            var contact = provider.GetRequiredService<ManagerContactTracker>();
            var folder = $"{IngressRuntimeFolder.Parent}/{provider.GetRequiredService<MachineResources>().FirstId}";
            return new IngressProcessSupervisor(
                options.Settings.Ingress,
                new IngressRuntimeFolder(options.Platform.GetPath(folder)),
                options.Settings.DataDirectory,
                new IngressSecretResolver(provider.GetRequiredService<SavedSecretStore>().GetAsync),
                options.Platform.Time,
                provider.GetRequiredService<ILogger<IngressProcessSupervisor>>()
            )
            {
                SelectBackends = service =>
                    mesh.PreferReachable(contact.IsCutOff ? service.Fallbacks ?? service.Backends : service.Backends),
            };
        });

    private static IServiceCollection AddImages(this IServiceCollection services, WorkerOptions options)
    {
        var engine = options.Platform.Engine;
        var time = options.Platform.Time;
        return services
            .AddSingleton(provider =>
            {
                var stateFiles = provider.GetRequiredService<WorkerStateFiles>();
                return new PulledImages(stateFiles.LoadImages(), stateFiles.Save);
            })
            .AddSingleton(provider => new NodeImageCatalog(engine, provider.GetRequiredService<PulledImages>(), time))
            .AddSingleton(provider => new NodeImagePuller(
                engine,
                FindLoginAsync,
                new ImageTransferClient(
                    engine,
                    provider.GetRequiredService<NodeImageCatalog>(),
                    options.OpenImageStreamAsync,
                    options.Settings.DataDirectory,
                    time
                ),
                provider.GetRequiredService<PulledImages>(),
                time,
                provider.GetRequiredService<ILogger<NodeImagePuller>>()
            ))
            .AddSingleton(provider => new ImageGarbageCollector(
                engine,
                provider.GetRequiredService<NodeImageCatalog>(),
                provider.GetRequiredService<PulledImages>(),
                new RegistryImageCheck(engine, FindLoginAsync, time),
                HostDiskUsageReader.GetUsedShare,
                time,
                provider.GetRequiredService<ILogger<ImageGarbageCollector>>()
            ))
            .AddSingleton<NodeImageWatcher>();

        async Task<EngineRegistryAuth?> FindLoginAsync(string host, string? stack, CancellationToken ct)
        {
            var login = await options.Manager.GetRegistryLoginAsync(options.Identity.Id, host, stack, ct);
            return login is null ? null : EngineRegistryAuth.FromLogin(login);
        }
    }

    private static IServiceCollection AddKeptLogs(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton(provider => new KeptLogStore(
                options.Settings.DataDirectory,
                options.Settings.LogRetention,
                options.Platform.Time,
                provider.GetRequiredService<ILogger<KeptLogStore>>()
            ))
            .AddSingleton<ContainerLogSaver>();

    private static IServiceCollection AddVolumes(this IServiceCollection services, WorkerOptions options)
    {
        var engine = options.Platform.Engine;
        var time = options.Platform.Time;
        var folder = options.Settings.DataDirectory;
        return services
            .AddSingleton(provider => new NodeVolumeProvisioner(
                engine,
                options.ClusterId,
                provider.GetRequiredService<ContainerLogSaver>()
            ))
            .AddSingleton(provider => new ContainerPauser(
                engine,
                provider.GetRequiredService<NodeVolumeProvisioner>(),
                Path.Combine(folder, "paused"),
                options.Platform.Process.StartPauseWatchdog,
                time
            ))
            .AddSingleton(provider => new VolumeArchiver(
                engine,
                provider.GetRequiredService<NodeVolumeProvisioner>(),
                provider.GetRequiredService<ContainerPauser>(),
                folder,
                time
            ))
            .AddSingleton(_ => new ProjectTreeCache(
                Path.GetFullPath(Path.Combine(folder, "project-files")),
                options.OpenImageStreamAsync,
                time
            ))
            .AddSingleton<ProjectMountProvisioner>();
    }

    private static IServiceCollection AddTasks(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton<ProbeRunner>()
            .AddSingleton<IHostProcesses, HostProcesses>()
            .AddSingleton(provider => new TaskSecretFiles(
                options.Platform.GetPath(
                    TaskSecretFiles.GetFolder(provider.GetRequiredService<MachineResources>().FirstId)
                ),
                provider.GetRequiredService<SavedSecretStore>().GetAsync
            ))
            .AddSingleton(provider => CreateRunnerContext(provider, options))
            .AddSingleton(provider => new NodeTaskReconciler(
                provider.GetRequiredService<TaskRunnerContext>(),
                provider.GetRequiredService<ServiceDiscoveryReconciler>().Follow,
                options.Platform.Time,
                provider.GetRequiredService<ILogger<NodeTaskReconciler>>()
            ))
            .AddSingleton<EngineWatcher>();

    private static TaskRunnerContext CreateRunnerContext(IServiceProvider provider, WorkerOptions options) =>
        new(
            options.Platform.Engine,
            options.ClusterId,
            provider.GetRequiredService<NodeImagePuller>(),
            provider.GetRequiredService<NodeNetworkProvisioner>(),
            provider.GetRequiredService<NodeVolumeProvisioner>(),
            provider.GetRequiredService<ProbeRunner>(),
            new TaskStatusOutbox(),
            new ConcurrencyGate(StartsPerCore * Environment.ProcessorCount),
            options.Identity
        )
        {
            Files = provider.GetRequiredService<TaskSecretFiles>(),
            ProjectMounts = provider.GetRequiredService<ProjectMountProvisioner>(),
            VolumeContents = provider.GetRequiredService<VolumeArchiver>(),
            Contact = provider.GetRequiredService<ManagerContactTracker>(),
            SavedTasks = provider.GetRequiredService<WorkerStateFiles>().Tasks,
            HostNetwork = options.Platform.Network,
            Processes = provider.GetRequiredService<IHostProcesses>(),
            HostFolders = new HostFolderInspector(options.Platform.Root, options.Platform.Time),
            LogSaver = provider.GetRequiredService<ContainerLogSaver>(),
            Published = provider.GetRequiredService<PublishedBackendAddresses>(),
            StartingDnsClients = provider.GetRequiredService<DnsServer>().Starting,
            Runners = provider.GetRequiredService<TaskRunnerSet>(),
        };

    private static IServiceCollection AddUsage(this IServiceCollection services, WorkerOptions options)
    {
        var procFolder = options.Platform.GetPath("/proc");
        return services
            .AddSingleton(_ => new ContainerUsageReader(procFolder))
            .AddSingleton(_ => new HostUsageReader(procFolder))
            .AddSingleton(_ => new HostIoReader(procFolder, options.Platform.GetPath("/sys")))
            .AddSingleton<HostUsageSampler>()
            .AddSingleton(provider =>
            {
                var runners = provider.GetRequiredService<TaskRunnerContext>().Runners;
                return new TaskUsageSampler(
                    () => runners.Current,
                    provider.GetRequiredService<ContainerUsageReader>(),
                    options.Platform.Time
                );
            });
    }

    private static IServiceCollection AddProvisioning(this IServiceCollection services, WorkerOptions options) =>
        services.AddSingleton(provider =>
        {
            var mesh = provider.GetRequiredService<MeshReconciler>();
            return new ProvisionedServices(
                options.Settings.Provisioning,
                MachineResources.GetMeshInterfaceName(provider.GetRequiredService<MachineResources>().FirstId),
                () => mesh.Assigned?.Nodes.Select(node => $"{MeshConfig.GetAddress(node)}"),
                options.Platform.Time,
                provider.GetRequiredService<ILogger<ProvisionedServices>>()
            );
        });

    private static IServiceCollection AddSession(this IServiceCollection services, WorkerOptions options) =>
        services
            .AddSingleton(provider =>
            {
                var host = provider.GetRequiredService<HostUsageSampler>();
                return new NodeStatusCollector(
                    provider.GetRequiredService<TaskRunnerContext>(),
                    provider.GetRequiredService<EngineWatcher>(),
                    provider.GetRequiredService<NodeImageWatcher>(),
                    () => host.NodeUsage,
                    provider.GetRequiredService<TaskUsageSampler>().GetLoads,
                    options.Platform.Network.ListAddresses,
                    options.Platform.Time
                );
            })
            .AddSingleton(provider => CreateDisconnectMonitor(provider, options))
            .AddSingleton<NodeStatusReporter>()
            .AddSingleton<AssignedVolumeRemover>()
            .AddSingleton<AssignmentApplier>()
            .AddSingleton<WorkerSession>();

    private static ManagerDisconnectMonitor CreateDisconnectMonitor(IServiceProvider provider, WorkerOptions options)
    {
        var routes = provider.GetRequiredService<ServiceDiscoveryReconciler>();
        var mesh = provider.GetRequiredService<MeshReconciler>();
        return new ManagerDisconnectMonitor(
            provider.GetRequiredService<ManagerContactTracker>(),
            provider.GetRequiredService<NodeTaskReconciler>(),
            UpdateRoutingAsync,
            mesh.AskForStaleVolumesAsync,
            options.Platform.Time
        );

        Task UpdateRoutingAsync(bool isCutOff, CancellationToken ct)
        {
            routes.UseFallbacks(isCutOff);
            return mesh.SuspectPeersAsync(isCutOff, ct);
        }
    }

    private static Task<Stream> OpenImageStreamAsync(this WorkerOptions options, CancellationToken ct) =>
        options.Manager.OpenImageStreamAsync(options.Identity.Id, ct);
}
