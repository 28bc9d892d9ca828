using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Volumes;

/// <summary>
/// How many slots of a service may be out of service while its tasks are moved or updated: as many as an update may replace at a
/// time, by default one. Valid for one round; tasks that it allows to stop count at once.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>A task that is not in service may always be stopped.</item>
/// <item>A slot that is out of service uses the budget, whatever the cause.</item>
/// <item>The services of a <see cref="QuorumGroup"/> have one budget together.</item>
/// <item>A member of such a group is in service only if its node confirms that, and its volume stays.</item>
/// </list>
/// </remarks>
internal sealed class DisruptionBudget(Snapshot state, Service service)
{
    private readonly Dictionary<int, int> _inService = state
        .GetTasks(service.Id)
        .Where(t => t.IsInService)
        .CountBy(t => t.Slot)
        .ToDictionary();
    private readonly bool _hasNowhereToGo = HasNowhereToGo(state);
    private int _slotsOut = GetUnavailableSlots(state, service).Count();

    public static int GetMaxUnavailable(Service service) =>
        service.UpdatePolicy.Parallelism > 0 ? service.UpdatePolicy.Parallelism : int.MaxValue;

    /// <returns>Why this member must not be stopped now, for display; null if it may.</returns>
    public static string? FindWaitReason(Snapshot state, ServiceTask task)
    {
        if (!task.IsInService || state.Find(task.ServiceId) is not { } service)
            return null;
        var isMember = QuorumGroup.Find(state, service).Count > 0;
        if (!isMember)
            return null;
        var down = GetUnavailableSlots(state, service).Where(slot => slot != task.Name).ToList();
        if (down.Count < GetMaxUnavailable(service))
            return null;
        return $"{task.Name} is not stopped while {string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} out of service";
    }

    /// <summary>Whether stopping these tasks together would exceed the budget of a clustered store.</summary>
    public static bool IsExceededBy(Snapshot state, IEnumerable<ServiceTask> tasks)
    {
        Dictionary<ServiceId, int> stopsByGroup = [];
        foreach (var task in tasks.Where(task => task.IsInService))
        {
            if (state.Find(task.ServiceId) is not { } service)
                continue;

            // The first service stands for its group.
            if (QuorumGroup.Find(state, service) is not [var first, ..])
                continue;
            stopsByGroup[first.Id] = stopsByGroup.GetValueOrDefault(first.Id) + 1;
            if (stopsByGroup[first.Id] > GetMaxUnavailable(first))
                return true;
        }

        return false;
    }

    /// <returns>Why the update of a service cannot stop its next member, for display; null if it can.</returns>
    public static string? FindWaitReason(Snapshot state, Service service) =>
        state.GetTasks(service.Id).FirstOrDefault(t => t.IsInService && t.Revision != service.Revision) is { } old
            ? FindWaitReason(state, old)
            : null;

    /// <summary>Returns a warning for each service whose members a deploy of this stack could not stop now.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack)
    {
        foreach (var spec in stack.Services)
        {
            if (state.FindService(stack.Name, spec.Name) is not { } service)
                continue;
            var serving = state.GetTasks(service.Id).FirstOrDefault(task => task.IsInService);
            if (serving is null || FindWaitReason(state, serving) is not { } reason)
                continue;
            var replacesTasks =
                CanonicalJson.ComputeHash(spec.Container) != CanonicalJson.ComputeHash(service.FileSpec.Container);
            if (replacesTasks)
                yield return $"The update has to wait: {reason}. To allow more at a time, raise update_config.parallelism.";
        }
    }

    /// <returns>Why the tasks on the volumes of a move must not be stopped now, for display; null if they may.</returns>
    public static string? FindWaitReason(Snapshot state, VolumeMove move) =>
        state
            .FindHolders(move.From, state.FindMoving(move.Id))
            .Select(task => FindWaitReason(state, task))
            .FirstOrDefault(reason => reason is not null);

    /// <summary>
    /// Returns the names of the slots without a task in service, in the whole <see cref="QuorumGroup"/>. A member also counts
    /// if its node is silent, or its volume is leaving.
    /// </summary>
    public static IEnumerable<string> GetUnavailableSlots(Snapshot state, Service service)
    {
        var members = QuorumGroup.Find(state, service);
        var isGroup = members.Count > 0;
        foreach (var member in members.DefaultIfEmpty(service))
        {
            var serving = state.GetTasks(member.Id).Where(task => task.IsInService);
            if (isGroup)
                serving = serving.Where(task => IsStaying(state, task));
            foreach (var slot in Enumerable.Range(1, member.WantedReplicas).Except(serving.Select(task => task.Slot)))
                yield return $"{member.FullName}.{slot}";
        }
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
        var servingInSlot = _inService.GetValueOrDefault(task.Slot);
        var isLastOfSlot = servingInSlot <= 1;
        var isUsedUp = _slotsOut >= GetMaxUnavailable(service);
        if (isLastOfSlot && isUsedUp && !_hasNowhereToGo)
            return false;
        _inService[task.Slot] = servingInSlot - 1;
        if (isLastOfSlot)
            _slotsOut++;
        return true;
    }

    private static bool IsStaying(Snapshot state, ServiceTask task)
    {
        if (task.NodeId is not { } node || state.Find(node)?.HasConfirmed(task) is not true)
            return false;
        return !state.GetUses(task).Any(use => VolumeHomeDecision.MustStop(state, use, task, node));
    }
}
