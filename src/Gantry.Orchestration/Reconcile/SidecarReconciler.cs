using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Gives each task of a host service a task of its sidecar, which uses its namespaces or unnamed volumes
/// (<c>network_mode: service:vpn</c>). Valid for one round.
/// </summary>
/// <remarks>
/// While the host task of a slot is replaced, the slot has two hosts:
/// <list type="number">
/// <item>A sidecar that may run twice starts beside the new host, and stops with the old one.</item>
/// <item>Any other is prepared there. It moves when the old host stops or loses its traffic, or when the new host waits for a
/// port that may be the sidecar's.</item>
/// </list>
/// </remarks>
/// <param name="canStart">Whether the sidecar has what it needs to start.</param>
internal sealed class SidecarReconciler(
    ReconcileContext context,
    Service service,
    bool canStart,
    Lazy<DisruptionBudget> budget
)
{
    public static bool IsOne(Service service) => service.Spec.Container.SidecarOf is not null;

    /// <param name="reconcile">Reconciles the tasks beside one host, as the slot of any other service.</param>
    /// <returns>The whole slot afterwards; null if no host task runs.</returns>
    public SlotTasks? Apply(SlotTasks slot, Action<SlotTasks> reconcile)
    {
        slot = StopOrphans(slot);
        var started = SidecarHosts
            .ListTasks(context.Tx.State, service, slot)
            .FindAll(host => host.State == TaskState.Running);
        if (!started.Exists(SidecarHosts.IsRunning))
            return null;

        var newest = started[0];
        var next = slot.GetBeside(newest).Tasks.LastOrDefault(task => task.IsLive);
        var runsTwice = CanRunTwice(next);
        if (!runsTwice && next is not null)
            slot = HandOver(slot, newest, next);

        // Only a prepared task knows whether it takes over a database.
        var mayOverlap = runsTwice && next?.State >= TaskState.Ready;
        var served = started.FindAll(host => host == newest || (runsTwice && !HasHandedOver(slot, host)));
        foreach (var host in served.Where(SidecarHosts.IsRunning))
        {
            reconcile(slot.GetBeside(host) with { IsHeld = IsHeld(slot, host, mayOverlap) });
            slot = slot.Reload(context, service.Id);
        }

        return slot;
    }

    private static bool HasHandedOver(SlotTasks slot, ServiceTask host) =>
        slot.GetBeside(host).Tasks.All(task => task.IsStopRequested);

    private static bool MayRun(ServiceTask task) => !task.IsOver && task.Desired != DesiredTaskState.Ready;

    private bool CanRunTwice(ServiceTask? next) =>
        next is not { Observed.IsUnschedulable: true } && StartFirstPolicy.CanRunTwice(context.Tx.State, service, next);

    private bool IsHeld(SlotTasks slot, ServiceTask host, bool mayOverlap)
    {
        var runsElsewhere = slot.Tasks.Any(task => task.HostTask != host.Id && MayRun(task));
        return AwaitsHealth(host) || (runsElsewhere && !mayOverlap);
    }

    // That another task of the host service is healthy is not enough: a VPN must be up in this network.
    private bool AwaitsHealth(ServiceTask host) =>
        !host.IsInService
        && service.Spec.DependsOn.Any(dependency =>
            dependency.Service == host.Service && dependency.Condition == DependencyCondition.Healthy
        );

    /// <summary>Stops tasks whose host has gone: they have lost its network, or would keep its volumes from being removed.</summary>
    private SlotTasks StopOrphans(SlotTasks slot)
    {
        foreach (var task in slot.Tasks.Where(task => task.IsLive))
        {
            var hasHost = task.HostTask is { } id && context.Tx.Find(id) is { IsLive: true };
            if (!hasHost)
                context.Stop(task);
        }

        return slot.Reload(context, service.Id);
    }

    /// <summary>Stops the tasks beside older hosts that must make way for <paramref name="next"/>.</summary>
    private SlotTasks HandOver(SlotTasks slot, ServiceTask host, ServiceTask next)
    {
        foreach (var old in slot.Tasks.Where(task => task.IsLive && task.HostTask != host.Id))
        {
            var isDue = IsNeededBy(host) || SidecarHosts.IsKept(context.Tx.State, old);
            var mustStop = old.State < TaskState.Running || (isDue && CanMakeWay(slot, old, next));
            if (mustStop && budget.Value.TryReserveStop(old))
                context.Stop(old);
        }

        return slot.Reload(context, service.Id);
    }

    /// <summary>Whether the new host would wait for ever without this sidecar. One that crashes at once does not get it.</summary>
    private bool IsNeededBy(ServiceTask host)
    {
        if (service.Container.Namespaces?.NetworkService is null || !RolloutReconciler.AwaitsPort(context, host))
            return false;
        var stableAt = host.GetStableTime(TaskStabilityCheck.MinStableTime);
        return stableAt is not null && context.HasPassed(service.Id, service.Stack, stableAt.Value);
    }

    private bool CanMakeWay(SlotTasks slot, ServiceTask old, ServiceTask next)
    {
        var step = new SlotReplacement(context.Tx.State, service, canStart, context.Now).Decide(slot, old, next);
        if (step is not ReplacementStep.GiveUp obstacle)
            return step is ReplacementStep.StopOld;
        return context.Tx.State.Find(old.NodeId!.Value) is { Availability: NodeAvailability.Drain } node
            && obstacle.StopsOldTaskInDrain(node);
    }
}
