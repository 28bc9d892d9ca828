using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;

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

    /// <returns>Why this member must not be stopped now, for display; null if it may.</returns>
    public static string? FindWaitReason(Snapshot state, ServiceTask task) =>
        task.IsInService
        && state.Find(task.ServiceId) is { } service
        && QuorumGroup.Find(state, service).Count > 0
        && GetUnavailableSlots(state, service).Where(slot => slot != task.Name).ToList() is var down
        && down.Count >= GetMaxUnavailable(service)
            ? $"{task.Name} is not stopped while {string.Join(", ", down)} {(down.Count == 1 ? "is" : "are")} out of service"
            : null;

    /// <summary>Whether stopping these tasks together would exceed the budget of a clustered store.</summary>
    public static bool IsExceededBy(Snapshot state, IEnumerable<ServiceTask> tasks) =>
        (
            from task in tasks
            where task.IsInService
            from first in state.Find(task.ServiceId) is { } service ? QuorumGroup.Find(state, service).Take(1) : []
            group first by first.Id
        ).Any(members => members.Count() > GetMaxUnavailable(members.First()));

    /// <returns>Why the update of a service cannot stop its next member, for display; null if it can.</returns>
    public static string? FindWaitReason(Snapshot state, Service service) =>
        state.GetTasks(service.Id).FirstOrDefault(t => t.IsInService && t.Revision != service.Revision) is { } old
            ? FindWaitReason(state, old)
            : null;

    /// <summary>Returns a warning for each service whose members a deploy of this stack could not stop now.</summary>
    public static IEnumerable<string> FindWarnings(Snapshot state, StackSpec stack) =>
        from spec in stack.Services
        let service = state.FindService(stack.Name, spec.Name)
        where service is not null
        from task in state.GetTasks(service.Id).Where(t => t.IsInService).Take(1)
        let reason = FindWaitReason(state, task)
        where
            reason is not null
            && CanonicalJson.ComputeHash(spec.Container) != CanonicalJson.ComputeHash(service.FileSpec.Container)
        select $"The update has to wait: {reason}. To allow more at a time, raise update_config.parallelism.";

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
        return from member in members.DefaultIfEmpty(service)
            let serving = state
                .GetTasks(member.Id)
                .Where(t => t.IsInService && (members.Count == 0 || IsStaying(state, t)))
            from slot in Enumerable.Range(1, member.WantedReplicas).Except(serving.Select(t => t.Slot))
            select $"{member.FullName}.{slot}";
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
