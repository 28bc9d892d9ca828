using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>All external input of a reconcile step, so that the same context gives the same result.</summary>
/// <param name="NodesFor">The nodes that a global service runs on: those that meet its constraints.</param>
internal sealed record ReconcileContext(
    Transaction Tx,
    DateTimeOffset Now,
    IdGenerator Ids,
    Func<Service, IReadOnlyList<NodeId>> NodesFor
)
{
    /// <summary>
    /// Start of the period that the manager has observed without interruption: before that it was not running, or its
    /// clock was changed.
    /// </summary>
    public DateTimeOffset WatchedSince { get; init; }

    /// <summary>Returns how many slots an update replaces at a time, given their number.</summary>
    public Func<int, int> SlotsAtATime { get; init; } = _ => 1;

    /// <summary>
    /// Nothing is carried out: the state that the cluster converges to is only computed, and no time passes.
    /// </summary>
    public bool IsPlan { get; init; }

    /// <summary>
    /// Returns the running tasks of a replicated service that its placement rules no longer allow on their node.
    /// </summary>
    public Func<Service, IReadOnlySet<TaskId>> MisplacedOf { get; init; } = _ => ReadOnlySet<TaskId>.Empty;

    /// <summary>
    /// Returns what a global service without any node waits for, for display; null for any other service.
    /// </summary>
    public Func<Service, string?> MissingNodeOf { get; init; } = _ => null;

    /// <summary>
    /// The tasks that this round created, by slot. A snapshot with them costs as much as the service has tasks, for
    /// each slot that changed.
    /// </summary>
    public Dictionary<(ServiceId Service, int Slot, NodeId? Node), List<TaskId>> Created { get; } = [];

    /// <summary>The objects to reconcile again at a later time, even if nothing changes.</summary>
    public ReconcileSchedule Schedule { get; } = new();

    /// <inheritdoc cref="MonotonicClock.Lead"/>
    public TimeSpan ClockLead { get; init; }

    /// <summary>The time on the machine's clock, which schedules follow.</summary>
    public DateTimeOffset WallTime => Now - ClockLead;

    /// <summary>Whether a time has come. If not, the service and its stack are reconciled again then.</summary>
    public bool HasPassed(ServiceId service, string stack, DateTimeOffset time)
    {
        if (time <= Now)
            return true;
        Schedule.Schedule(service, time);
        Schedule.Schedule(stack, time);
        return false;
    }
}
