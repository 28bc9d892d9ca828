using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Networking;

namespace Gantry.Worker.Tasks;

/// <summary>
/// Drains a container before it gets the stop signal: stops new connections, then waits for open ones to close or for a
/// timeout. A container without connections is not delayed.
/// </summary>
internal sealed class ConnectionDrainer(IHostNetwork network, PublishedBackendAddresses published, TimeProvider time)
{
    /// <summary>
    /// Clients that resolved the container's name just before it was withdrawn still connect in this time, and on a
    /// busy machine packets that took the old route are still on their way.
    /// </summary>
    private static readonly TimeSpan LateClientGracePeriod = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// How long nodes may take to stop routing to the container. The manager stops waiting for a node once it is down;
    /// this timeout covers a stuck node or an unreachable manager.
    /// </summary>
    private static readonly TimeSpan WithdrawalTimeout = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan MinInterval = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromMilliseconds(50);

    /// <param name="desired">
    /// The newest assignment: its timeout may change, for example when the stack is removed meanwhile.
    /// </param>
    public async Task RunAsync(Func<AssignedTask> desired, ObservedTaskContainer? container, CancellationToken ct)
    {
        // On the host network, the container's connections cannot be distinguished from others.
        if (container is not { Phase: ContainerPhase.Running, Addresses.Count: > 0, Pid: > 0 })
            return;
        var since = time.GetTimestamp();
        while (
            desired().DrainFor > TimeSpan.Zero
            && ReceivesTraffic(desired(), container)
            && time.GetElapsedTime(since) < WithdrawalTimeout
        )
            await WaitAsync(since, ct);
        if (!await IsIdleAsync(desired, container, ct))
            network.ForgetEndedConnections(container.Addresses);
    }

    /// <returns>False if the timeout was reached.</returns>
    private async Task<bool> IsIdleAsync(
        Func<AssignedTask> desired,
        ObservedTaskContainer container,
        CancellationToken ct
    )
    {
        var since = time.GetTimestamp();
        long? idleSince = null;
        while (desired().DrainFor > time.GetElapsedTime(since))
        {
            await WaitAsync(since, ct);

            // Check twice. Reading thousands of closed connections is slow, and can miss a connection that opens
            // meanwhile.
            var now = time.GetTimestamp();
            if (ReceivesTraffic(desired(), container) || network.CountConnections(container.Pid) > 0)
                idleSince = null;
            else if (
                idleSince is { } first
                && time.GetElapsedTime(first, now) >= LateClientGracePeriod
                && IsStillIdle(container)
            )
                return true;
            else
                idleSince ??= now;
        }

        return false;
    }

    // Most drains end at once, and a replacement may be waiting. A long one is checked less often.
    private Task WaitAsync(long since, CancellationToken ct) =>
        Task.Delay(time.GetElapsedTime(since) < 2 * LateClientGracePeriod ? MinInterval : MaxInterval, time, ct);

    private bool ReceivesTraffic(AssignedTask task, ObservedTaskContainer container) =>
        task.IsAnnounced || published.Contains(container.Addresses) == true;

    // Check the kernel's flows before the sockets. A client whose handshake completes during the first check is then
    // found by the second.
    private bool IsStillIdle(ObservedTaskContainer container) =>
        !network.ForgetEndedConnections(container.Addresses) && network.CountConnections(container.Pid) == 0;
}
