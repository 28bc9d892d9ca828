using Gantry.Wire;
using Gantry.Worker.Tasks;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Session;

/// <summary>Tells the node's tasks, routes and mesh when no manager is reachable, so that they decide alone.</summary>
/// <param name="updateRouting">Called regularly with whether the node is cut off: every second while it is.</param>
/// <param name="askPeers">Returns the volumes of this node that other nodes know to be stale.</param>
internal sealed class ManagerDisconnectMonitor(
    ManagerContactTracker contact,
    NodeTaskReconciler tasks,
    Func<bool, CancellationToken, Task> updateRouting,
    Func<CancellationToken, Task<IReadOnlyList<StaleVolume>>> askPeers,
    TimeProvider time
) : BackgroundService
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(PollInterval, time);
        IReadOnlyList<StaleVolume> stale = [];
        while (await timer.WaitForNextTickAsync(stoppingToken))
        {
            // A node that has just had contact cannot be cut off at the next second.
            var period = contact.Silence + PollInterval <= 2 * contact.HeartbeatEvery ? 2 * PollInterval : PollInterval;
            if (period != timer.Period)
                timer.Period = period;
            if (contact.IsCutOff)
                await tasks.PostAsync(
                    new NodeTaskReconcilerMessage.ManagerUnreachable(contact.TotalSilence) { StaleVolumes = stale },
                    stoppingToken
                );
            await updateRouting(contact.IsCutOff, stoppingToken);
            stale = await askPeers(stoppingToken);
        }
    }
}
