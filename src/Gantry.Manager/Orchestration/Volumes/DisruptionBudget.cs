using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>
/// How many slots of a service may be out of service while its tasks are moved or updated: as many as an update may replace at a
/// time, by default one. Valid for one round; tasks that it allows to stop count at once.
/// </summary>
internal sealed class DisruptionBudget(Snapshot state, Service service)
{
    private readonly Dictionary<int, int> _inService = state
        .GetTasks(service.Id)
        .Where(t => t.IsInService)
        .CountBy(t => t.Slot)
        .ToDictionary();
    private readonly bool _isBoundless = GetMaxUnavailable(service) == int.MaxValue || HasNowhereToGo(state);
    private int _slotsOut = GetUnavailableSlots(state, service).Count();

    public static int GetMaxUnavailable(Service service) =>
        service.UpdatePolicy.Parallelism is > 0 and var max ? max : int.MaxValue;

    /// <summary>Whether each of several replicas has data of its own, so that they may form a quorum.</summary>
    public static bool HasMembers(Service service) =>
        service is { FileSpec.Mode: ServiceMode.Replicated, WantedReplicas: > 1 }
        && StorageSharing.FindExclusiveReason(service) is not null;

    /// <returns>Why this member must not be stopped now, for display; null if it may.</returns>
    public static string? FindWaitReason(Snapshot state, ServiceTask task) =>
        task.IsInService
        && state.Find(task.ServiceId) is { } service
        && HasMembers(service)
        && GetUnavailableSlots(state, service).Where(slot => slot != task.Slot).ToList() is var down
        && down.Count >= GetMaxUnavailable(service)
            ? $"{task.Name} is not stopped while {string.Join(", ", down.Select(slot => $"{service.FullName}.{slot}"))} {(down.Count == 1 ? "is" : "are")} out of service"
            : null;

    /// <returns>Why the tasks on the volumes of a move must not be stopped now, for display; null if they may.</returns>
    public static string? FindWaitReason(Snapshot state, VolumeMove move) =>
        state
            .FindHolders(move.From, state.FindMoving(move.Id))
            .Select(task => FindWaitReason(state, task))
            .FirstOrDefault(reason => reason is not null);

    /// <summary>Slots that have no task in service. A member also counts if its node is silent, or its volume is leaving.</summary>
    public static IEnumerable<int> GetUnavailableSlots(Snapshot state, Service service)
    {
        var hasMembers = HasMembers(service);
        var serving = state
            .GetTasks(service.Id)
            .Where(t => t.IsInService && (!hasMembers || IsStaying(state, t)))
            .Select(t => t.Slot)
            .ToHashSet();
        return Enumerable.Range(1, service.WantedReplicas).Where(slot => !serving.Contains(slot));
    }

    /// <summary>
    /// Whether every node is drained: then no task can move, and waiting would not keep anything in service.
    /// </summary>
    public static bool HasNowhereToGo(Snapshot state) => state.Nodes.All(n => n.Availability == NodeAvailability.Drain);

    /// <summary>Whether the task may be stopped now. If so, it counts as stopped from then on.</summary>
    public bool TryReserveStop(ServiceTask task)
    {
        if (!task.IsInService)
            return true;
        var others = _inService.GetValueOrDefault(task.Slot) - 1;
        if (others <= 0 && !_isBoundless && _slotsOut >= GetMaxUnavailable(service))
            return false;
        _inService[task.Slot] = others;
        _slotsOut += others <= 0 ? 1 : 0;
        return true;
    }

    private static bool IsStaying(Snapshot state, ServiceTask task) =>
        task.NodeId is { } node
        && state.Find(node)?.HasConfirmed(task) == true
        && !state.GetUses(task).Any(use => VolumeHomeDecision.MustStop(state, use, task, node));
}
