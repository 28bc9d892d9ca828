using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile;

/// <summary>
/// How many slots of a service may be out of service while its tasks are moved: as many as an update may replace at a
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

    /// <summary>Slots that have no task in service.</summary>
    public static IEnumerable<int> GetUnavailableSlots(Snapshot state, Service service)
    {
        var serving = state.GetTasks(service.Id).Where(t => t.IsInService).Select(t => t.Slot).ToHashSet();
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
}
