using Gantry.Worker.ContainerLogs;
using Gantry.Worker.Dns;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;
using Gantry.Worker.Provisioning;
using Gantry.Worker.Session;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gantry.Nodes.Workers;

/// <summary>Owns the parts of a worker, which <see cref="WorkerServices"/> composes.</summary>
internal sealed class WorkerComponents : IDisposable
{
    private readonly ServiceProvider _services;

    public WorkerComponents(WorkerOptions options)
    {
        _services = new ServiceCollection().AddWorker(options).BuildServiceProvider();
        Identity = options.Identity;
        Engine = Get<EngineWatcher>();
        Routes = Get<ServiceDiscoveryReconciler>();
        Status = Get<NodeStatusCollector>();
        Contact = Get<ManagerContactTracker>();
        RestoreRoutes();
        Parts =
        [
            Get<WorkerStateFiles>(),
            Get<NodeTaskReconciler>(),
            Engine,
            Get<DnsServer>(),
            Get<MeshReconciler>(),
            Routes,
            Get<IngressProcessSupervisor>(),
            Get<HostUsageSampler>(),
            Get<ImageGarbageCollector>(),
            Get<NodeImageWatcher>(),
            Get<KeptLogStore>(),
            Get<ProvisionedServices>(),
            Get<SavedSecretStore>(),
            Get<SavedRouteRestorer>(),
            Get<ManagerDisconnectMonitor>(),
            Get<WorkerSession>(),
        ];
    }

    public WorkerIdentity Identity { get; }

    public EngineWatcher Engine { get; }

    public ServiceDiscoveryReconciler Routes { get; }

    public NodeStatusCollector Status { get; }

    public ManagerContactTracker Contact { get; }

    /// <summary>The parts that run in the background, in the order in which they start.</summary>
    public IReadOnlyList<BackgroundService> Parts { get; }

    public void Dispose() => _services.Dispose();

    private T Get<T>()
        where T : notnull => _services.GetRequiredService<T>();

    /// <summary>Gives names and the mesh what the previous process knew, which applies until a manager answers.</summary>
    private void RestoreRoutes()
    {
        var stateFiles = Get<WorkerStateFiles>();
        var state = stateFiles.LoadRoutes();
        if (state is null)
            return;
        Routes.Restore(state, state.AssumeMesh($"{Identity.Id}"));
        if (state.Mesh is null)
            return;

        var network = Get<IHostNetwork>();
        Get<MeshReconciler>()
            .Restore(state.Mesh, Get<MachineResources>().FirstId, advertised =>
                Identity.HasMoved(advertised, stateFiles.LoadAddresses(), network.ListAddresses())
            );
    }
}
