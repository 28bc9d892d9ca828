using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Finds the tasks that a sidecar runs beside, and tells how far their update is. Pure.</summary>
internal static class SidecarHosts
{
    /// <summary>Returns the live tasks of the same slot, or on the same node for global services. The newest comes first.</summary>
    public static List<ServiceTask> ListTasks(Snapshot state, Service sidecar, SlotTasks slot)
    {
        if (FindService(state, sidecar) is not { } owner)
            return [];
        var tasks = state
            .GetTasks(owner.Id)
            .Where(task => task.IsLive && task.Slot == slot.Slot && (slot.Node is null || task.NodeId == slot.Node));
        return [.. tasks.OrderByDescending(task => (task.Revision == owner.Revision, task.CreatedAt))];
    }

    /// <summary>Returns the newest running host task of the slot. Null while there is none, and for a service that is no sidecar.</summary>
    /// <remarks>Reads the state only for sidecars: a snapshot after each new task makes a large service slow to create.</remarks>
    public static ServiceTask? FindRunning(ReconcileContext context, Service service, SlotTasks slot) =>
        SidecarReconciler.IsOne(service) ? ListTasks(context.Tx.State, service, slot).Find(IsRunning) : null;

    public static bool IsRunning(ServiceTask host) => host is { State: TaskState.Running, Observed.HasExited: false };

    /// <summary>Whether the update of its host service is not over, so that the sidecar's new version may yet have to start.</summary>
    public static bool IsUpdating(Snapshot state, Service sidecar) =>
        FindService(state, sidecar) is { } owner && IsUpdating(owner);

    /// <summary>Whether the host task is of a deploy that has changed the sidecar too.</summary>
    public static bool IsUpdatedWith(Snapshot state, Service sidecar, ServiceTask host) =>
        state.Find(host.ServiceId) is { } owner
        && IsUpdating(owner)
        && host.Revision == owner.Revision
        && owner.UpdatedAt >= sidecar.UpdatedAt;

    /// <summary>Whether the host of this task is about to be replaced. An update leaves the task alone, because it ends with its host.</summary>
    public static bool IsLeaving(Snapshot state, ServiceTask task)
    {
        if (FindTask(state, task) is not { } host || state.Find(host.ServiceId) is not { } owner)
            return false;
        if (IsUpdating(owner))
            return host.Revision != owner.Revision;
        return host.Slot > 0 && state.GetTasks(owner.Id).Any(other => IsSuccessor(other, host));
    }

    /// <summary>Whether the host of this task only stays for a rollback, after the switch of a blue-green release.</summary>
    public static bool IsKept(Snapshot state, ServiceTask task) =>
        FindTask(state, task) is { } host
        && state.Find(host.ServiceId) is { } owner
        && owner.ServingRevision == owner.Revision
        && host.Revision != owner.Revision;

    private static bool IsUpdating(Service owner) =>
        owner.Rollout is { IsPaused: false } && !RolloutProgressLimit.HasStepsLeft(owner, owner.Rollout);

    private static bool IsSuccessor(ServiceTask task, ServiceTask host) =>
        task is { IsLive: true, HoldsResources: true } && task.Slot == host.Slot && task.CreatedAt > host.CreatedAt;

    private static Service? FindService(Snapshot state, Service sidecar) =>
        sidecar.Container.SidecarOf is { } name && state.FindService(sidecar.Stack, name) is { IsRemoved: false } owner
            ? owner
            : null;

    private static ServiceTask? FindTask(Snapshot state, ServiceTask sidecar) =>
        sidecar.HostTask is { } id ? state.Find(id) : null;
}
