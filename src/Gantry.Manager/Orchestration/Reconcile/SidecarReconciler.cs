using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile;

/// <summary>
/// Services whose tasks use the namespaces or unnamed volumes of another service's tasks
/// (<c>network_mode: service:vpn</c>), slot by slot: each runs on the node of its host task, starts after it, and is
/// replaced when that one is.
/// </summary>
internal static class SidecarReconciler
{
    public static bool IsOne(Service service) => service.Spec.Container.SidecarOf is not null;

    /// <summary>
    /// The running task of the same slot, or on the same node for global services. Null while there is none, and for a
    /// service that is not a sidecar.
    /// </summary>
    /// <remarks>
    /// Reads the state only for sidecars: a snapshot after each new task made a service with many of them slow to
    /// create.
    /// </remarks>
    public static ServiceTask? FindHostTask(ReconcileContext context, Service service, SlotTasks slot) =>
        service.Spec.Container.SidecarOf is { } name
        && context.Tx.State.FindService(service.Stack, name) is { IsRemoved: false } host
            ? context
                .Tx.State.GetTasks(host.Id)
                .Where(t =>
                    t is { IsLive: true, State: TaskState.Running, Observed.HasExited: false }
                    && t.Slot == slot.Slot
                    && (slot.Node is null || t.NodeId == slot.Node)
                )
                .MaxBy(t => (t.Revision == host.Revision, t.CreatedAt))
            : null;

    /// <summary>
    /// Stops tasks whose host task has gone: they have lost its network, or would keep its volumes from being removed.
    /// </summary>
    /// <param name="now">The slot afterwards.</param>
    /// <returns>Whether there is a task to run beside.</returns>
    public static bool Follow(ReconcileContext context, Service service, SlotTasks slot, out SlotTasks now)
    {
        foreach (
            var task in slot
                .Tasks.Where(t => t.IsLive && !(t.HostTask is { } id && context.Tx.Find(id) is { IsLive: true }))
                .ToList()
        )
            context.Stop(task);
        now = slot.Reload(context, service.Id);
        return FindHostTask(context, service, slot) is not null;
    }
}
