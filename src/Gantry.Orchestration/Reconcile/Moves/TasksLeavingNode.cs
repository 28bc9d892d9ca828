using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Moves;

/// <summary>
/// The tasks of a service that must leave their node: it is drained, or the service may no longer run there. Valid for
/// one round.
/// </summary>
internal sealed class TasksLeavingNode(ReconcileContext context, Service service)
{
    // Nodes and other services do not change while one service is reconciled, and a new snapshot after each change is
    // expensive.
    private readonly Snapshot _state = context.Tx.State;
    private readonly HashSet<TaskAddress> _fixedForOthers =
    [
        .. ExclusiveResourceHandover.FindAddressesReservedForOthers(context.Tx.State, service),
    ];
    private readonly Lazy<IReadOnlySet<TaskId>> _misplaced = new(() => context.MisplacedOf(service));

    public bool Contains(ServiceTask task) => IsOnDrained(task) || IsMisplaced(task);

    public bool IsOnDrained(ServiceTask task) =>
        task.NodeId is { } id && _state.Find(id) is { Availability: NodeAvailability.Drain };

    /// <summary>
    /// Whether the engine gave the task an address that a file has since reserved for another service.
    /// </summary>
    public bool HasAddressOfAnother(ServiceTask task) =>
        _fixedForOthers.Count > 0 && task.Observed.Addresses.Any(_fixedForOthers.Contains);

    public bool IsMisplaced(ServiceTask task) => _misplaced.Value.Contains(task.Id);

    /// <summary>Moving misplaced tasks is not urgent, so it is limited to the parallelism of an update.</summary>
    public bool CanReplace(SlotTasks slot) =>
        context
            .Tx.State.GetTasks(service.Id)
            .Where(t => t.IsLive && t.Slot != slot.Slot)
            .GroupBy(t => t.Slot)
            .Count(others => others.Any(IsMisplaced) && !others.All(IsMisplaced))
        < DisruptionBudget.GetMaxUnavailable(service);
}
