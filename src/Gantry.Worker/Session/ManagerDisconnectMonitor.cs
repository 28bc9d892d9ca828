using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Session;

/// <summary>Tells the node's tasks, routes and mesh when no manager is reachable, so that they decide alone.</summary>
/// <param name="updateRouting">Called every second, with whether the node is cut off.</param>
internal sealed class ManagerDisconnectMonitor(
    ManagerContactTracker contact,
    NodeTaskReconciler tasks,
    Func<bool, CancellationToken, Task> updateRouting,
    TimeProvider time
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            if (contact.IsCutOff)
                await tasks.PostAsync(
                    new NodeTaskReconcilerMessage.ManagerUnreachable(contact.TotalSilence),
                    stoppingToken
                );
            await updateRouting(contact.IsCutOff, stoppingToken);
        }
    }
}
