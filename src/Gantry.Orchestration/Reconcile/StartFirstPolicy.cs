using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Determines whether a replacement on another node goes into service before the old task is stopped. Safe if the
/// service runs several tasks anyway, or the file allows it (<c>update_config.order: start-first</c>): a single task
/// may be single for a reason.
/// </summary>
internal static class StartFirstPolicy
{
    public static bool IsSafe(Service service) =>
        service.Spec.Mode == ServiceMode.Replicated
        && (service.WantedReplicas > 1 || ShouldStartFirst(service))
        && service.Spec.NodeLoss is not { Keeps: true }
        && StorageSharing.FindExclusiveReason(service) is null;

    /// <summary>
    /// Whether an update starts the new task of a slot beside the old one. A host port, a fixed address, or a database
    /// can only be held by one of them. If the file names no order, they also do not
    /// share other data, a job, or the node of a global service.
    /// </summary>
    public static bool ShouldStartFirst(Service service) => !SidecarReconciler.IsOne(service) && CanRunTwice(service);

    private static bool CanRunTwice(Service service) =>
        !ExclusiveResourceHandover.HasAny(service.Container)
        && StorageSharing.FindUpdateReason(service) is null
        && (
            service.UpdatePolicy.Order is { } order
                ? order == UpdateOrder.StartFirst
                : service.Spec is { Mode: ServiceMode.Replicated, Restart.Condition: RestartCondition.Any }
                    && GetStopFirstReason(service) is null
        );

    /// <returns>
    /// Why each slot is out of service while it is updated although the file does not ask for that, for display;
    /// otherwise null.
    /// </returns>
    public static string? GetStopFirstReason(Service service)
    {
        if (service.UpdatePolicy.Order is { } order)
            return order == UpdateOrder.StartFirst ? StorageSharing.FindUpdateReason(service) : null;
        return StorageSharing.FindExclusiveReason(service)
            ?? (service.WantedReplicas == 1 ? FindReasonOfOnlyTask(service) : FindSharedVolumeReason(service));
    }

    private static string? FindReasonOfOnlyTask(Service service)
    {
        if (
            service.Container.Mounts.FirstOrDefault(m =>
                m is { ReadOnly: false, Type: MountType.Volume or MountType.Bind }
            ) is
            { } mount
        )
            return $"its only task mounts the writable {(mount.Type == MountType.Bind ? "folder" : "volume")} {mount.Source ?? mount.Target}";
        return ExclusiveResourceHandover.HasAny(service.Container) ? "it has a host port or a fixed address" : null;
    }

    // Blue-green asks for old and new tasks side by side, as start-first does.
    private static string? FindSharedVolumeReason(Service service) =>
        service.Release.Strategy != ReleaseStrategy.BlueGreen
        && StorageSharing.GetWritableVolumes(service.Spec).FirstOrDefault() is { } volume
            ? $"its tasks mount the writable volume {volume}"
            : null;

    /// <summary>
    /// Decides the order for one new task. Unless the file sets the order, the node must have enough memory for both
    /// the old and the new task. Only the node sees a database that the file does not show.
    /// </summary>
    public static bool ShouldStartFirst(Snapshot state, Service service, ServiceTask next) =>
        !SidecarReconciler.IsOne(service) && CanRunTwice(state, service, next);

    /// <summary>The same decision for a sidecar, whose old and new task can only run at once beside different hosts.</summary>
    /// <param name="next">Null if the new task does not exist yet.</param>
    public static bool CanRunTwice(Snapshot state, Service service, ServiceTask? next)
    {
        if (!CanRunTwice(service) || next is { Observed.TakesOverDatabase: true })
            return false;
        if (StorageSharing.OverlapsOnVolume(service))
            return next is { NodeId: { } home }
                && state.GetTasks(service.Id).All(task => task.IsOver || task.NodeId == home);
        if (service.UpdatePolicy.Order is not null || next is not { NodeId: { } id, Reservation.MemoryBytes: > 0 })
            return true;
        return state.Find(id) is not { } node || state.GetReservedResources(id).MemoryBytes <= node.Facts.MemoryBytes;
    }
}
