using Gantry.Manager.State;
using Gantry.Manager.Volumes;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Reconcile;

/// <summary>
/// How many slots of a service may be out of service while its tasks are moved: as many as an update may replace at a
/// time, by default one. Valid for one round; tasks that it allows to stop count at once.
/// </summary>
internal sealed class DisruptionBudget(Snapshot state, Service service)
{
    private readonly Dictionary<int, int> _inService = state.TasksOf(service.Id).Where(t => t.IsInService).CountBy(t => t.Slot).ToDictionary();
    private readonly bool _isBoundless = MostOut(service) == int.MaxValue || HasNowhereToGo(state);
    private int _slotsOut = SlotsOut(state, service).Count();

    public static int MostOut(Service service) => service.UpdatePolicy.Parallelism is > 0 and var most ? most : int.MaxValue;

    /// <summary>Slots that have no task in service.</summary>
    public static IEnumerable<int> SlotsOut(Snapshot state, Service service)
    {
        var serving = state.TasksOf(service.Id).Where(t => t.IsInService).Select(t => t.Slot).ToHashSet();
        return Enumerable.Range(1, service.WantedReplicas).Where(slot => !serving.Contains(slot));
    }

    /// <summary>Whether every node is drained: then no task can move, and waiting would not keep anything in service.</summary>
    public static bool HasNowhereToGo(Snapshot state) => state.Nodes.All(n => n.Availability == NodeAvailability.Drain);

    /// <summary>Whether the task may be stopped now. If so, it counts as stopped from then on.</summary>
    public bool LetsStop(ServiceTask task)
    {
        if (!task.IsInService)
            return true;
        var others = _inService.GetValueOrDefault(task.Slot) - 1;
        if (others <= 0 && !_isBoundless && _slotsOut >= MostOut(service))
            return false;
        _inService[task.Slot] = others;
        _slotsOut += others <= 0 ? 1 : 0;
        return true;
    }
}

/// <summary>
/// Whether a replacement on another node goes into service before the old task is stopped. Safe if the service runs
/// several tasks anyway, or the file allows it (<c>update_config.order: start-first</c>): a single task may be single
/// for a reason.
/// </summary>
internal static class StartFirstPolicy
{
    public static bool IsSafe(Service service) =>
        service.Spec.Mode == ServiceMode.Replicated
        && (service.WantedReplicas > 1 || StartsFirst(service))
        && service.Spec.NodeLoss is not { Keeps: true }
        && StorageSharing.FindExclusiveReason(service) is null;

    /// <summary>
    /// Whether an update starts the new task of a slot beside the old one. A host port, a fixed address, or a volume that no other
    /// replica writes to can only be held by one of them. If the file names no order, neither do they share other data, a job, or
    /// the node of a global service.
    /// </summary>
    public static bool StartsFirst(Service service) =>
        !SidecarReconciler.IsOne(service) && !ExclusiveResourceHandover.HasAny(service.Container) && StorageSharing.FindExclusiveReason(service) is null
        && (service.UpdatePolicy.Order is { } order
            ? order == UpdateOrder.StartFirst
            : service.Spec is { Mode: ServiceMode.Replicated, Restart.Condition: RestartCondition.Any } && StopsFirstBecause(service) is null);

    /// <returns>Why each slot is out of service while it is updated although the file does not ask for that, for people; otherwise null.</returns>
    public static string? StopsFirstBecause(Service service)
    {
        if (service.UpdatePolicy.Order is { } order)
            return order == UpdateOrder.StartFirst ? StorageSharing.FindExclusiveReason(service) : null;
        return StorageSharing.FindExclusiveReason(service) ?? (service.WantedReplicas == 1 ? FindReasonOfOnlyTask(service) : FindSharedVolumeReason(service));
    }

    private static string? FindReasonOfOnlyTask(Service service)
    {
        if (service.Container.Mounts.FirstOrDefault(m => m is { ReadOnly: false, Type: MountType.Volume or MountType.Bind }) is { } mount)
            return $"its only task mounts the writable {(mount.Type == MountType.Bind ? "folder" : "volume")} {mount.Source ?? mount.Target}";
        return ExclusiveResourceHandover.HasAny(service.Container) ? "it has a host port or a fixed address" : null;
    }

    // Blue-green asks for old and new tasks side by side, as start-first does.
    private static string? FindSharedVolumeReason(Service service) =>
        service.Release.Strategy != ReleaseStrategy.BlueGreen && StorageSharing.GetWritableVolumes(service.Spec).FirstOrDefault() is { } volume
            ? $"its tasks mount the writable volume {volume}"
            : null;

    /// <summary>As above, for one new task: its node must have the memory for both, unless the file asks for it.</summary>
    public static bool StartsFirst(Snapshot state, Service service, ServiceTask next) =>
        StartsFirst(service) && (service.UpdatePolicy.Order is not null || next.NodeId is not { } id || state.Find(id) is not { } node
            || next.Reservation.MemoryBytes == 0 || state.HeldOn(id).MemoryBytes <= node.Facts.MemoryBytes);

    /// <summary>Whether the replacement has progressed far enough for the old task to stop.</summary>
    public static bool IsReady(Service service, ServiceTask successor) =>
        IsSafe(service) ? successor.IsInService : successor.State >= TaskState.Ready;
}
