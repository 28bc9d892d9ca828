using Gantry.Worker.Ingress;
using Gantry.Worker.Networking;
using Gantry.Worker.StateFiles;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Session;

/// <summary>Brings back published ports and ingress routes on a node that has started and finds no manager.</summary>
internal sealed class SavedRouteRestorer(
    WorkerStateFiles stateFiles,
    ServiceDiscoveryReconciler discovery,
    IngressProcessSupervisor ingress,
    ManagerContactTracker contact,
    TimeProvider time
) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        do await Task.Delay(ManagerContactTracker.BootTimeout, time, stoppingToken);
        while (contact is { IsCutOff: false } or { IsRefused: true } || stateFiles.IsSetBack());

        discovery.ApplyRestored();
        if (stateFiles.LoadIngress() is { } config)
            ingress.Restore(config);
        await Task.Delay(Timeout.InfiniteTimeSpan, time, stoppingToken);
    }
}
