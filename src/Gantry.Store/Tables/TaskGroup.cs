using System.Collections.Immutable;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Store.Tables;

/// <summary>The tasks of one service or of one node, with their totals.</summary>
/// <param name="Reserved">What the <paramref name="Reserving"/> tasks hold together.</param>
/// <param name="Waiting">The number of tasks that need a node.</param>
/// <param name="Unsettled">The number of tasks that have yet to start, end or be removed.</param>
internal sealed record TaskGroup(
    ImmutableSortedSet<ServiceTask> Tasks,
    ComputeResources Reserved,
    int Reserving,
    int Waiting,
    int Unsettled
)
{
    /// <summary>An empty group in the order of lists: by slot, then age.</summary>
    public static readonly TaskGroup BySlot = CreateEmpty(
        (x, y) => (x.Slot, x.CreatedAt, x.Id).CompareTo((y.Slot, y.CreatedAt, y.Id))
    );

    public static readonly TaskGroup ById = CreateEmpty((x, y) => x.Id.CompareTo(y.Id));

    public TaskGroup Add(ServiceTask task) => Update(Tasks.Add(task), task, 1);

    public TaskGroup Remove(ServiceTask task) => Update(Tasks.Remove(task), task, -1);

    private static TaskGroup CreateEmpty(Comparison<ServiceTask> order) =>
        new(
            ImmutableSortedSet.Create<ServiceTask>(Comparer<ServiceTask>.Create(order)),
            ComputeResources.None,
            0,
            0,
            0
        );

    private TaskGroup Update(ImmutableSortedSet<ServiceTask> tasks, ServiceTask task, int sign)
    {
        var (factor, amount) = (task.HoldsResources ? sign : 0, task.Reservation);
        var reserved = new ComputeResources(
            Reserved.CpuNanos + (factor * amount.CpuNanos),
            Reserved.MemoryBytes + (factor * amount.MemoryBytes),
            Reserved.Pids + (factor * amount.Pids)
        )
        {
            DiskBytes = Reserved.DiskBytes + (factor * amount.DiskBytes),
        };
        var waiting = Waiting + (task.WantsNode ? sign : 0);
        var unsettled = Unsettled + (IsSettled(task) ? 0 : sign);
        return new TaskGroup(tasks, reserved, Reserving + factor, waiting, unsettled);
    }

    private static bool IsSettled(ServiceTask task) =>
        task.HasEnded
            ? task.Desired != DesiredTaskState.Remove || task.Observed.IsContainerGone
            : task is { IsInService: true, Run: null };
}
