using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Session;

/// <summary>Notifies the node's tasks how long the manager has been unreachable: some must stop after a timeout.</summary>
internal sealed class ManagerDisconnectMonitor(
    ManagerContactTracker contact,
    NodeTaskReconciler tasks,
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
        }
    }
}
