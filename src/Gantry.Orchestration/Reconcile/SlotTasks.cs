using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile;

/// <summary>The tasks of one slot, oldest first.</summary>
/// <param name="Slot">The slot number; 0 for a global service, where the node is the slot.</param>
/// <param name="Node">The node; set only for a global service.</param>
internal sealed record SlotTasks(int Slot, NodeId? Node, IReadOnlyList<ServiceTask> Tasks)
{
    /// <summary>For a sidecar, the host task that these tasks run beside. Null: the whole slot.</summary>
    public ServiceTask? Host { get; private init; }

    /// <summary>Whether these tasks must not start yet, because of their <see cref="Host"/> or a task beside another one.</summary>
    public bool IsHeld { get; init; }

    /// <summary>The live task of the service's current revision. While it moves, that is the one which serves.</summary>
    public ServiceTask? FindCurrent(int revision) =>
        Tasks.FirstOrDefault(t => t.IsInService && t.Revision == revision)
        ?? Tasks.LastOrDefault(t => t.IsLive && t.Revision == revision);

    /// <summary>The live task of an earlier revision.</summary>
    public ServiceTask? FindOld(int revision) => Tasks.LastOrDefault(t => t.IsLive && t.Revision != revision);

    public bool HasLive => Tasks.Any(t => t.IsLive);

    /// <summary>Whether the process of another task of the slot may still be running.</summary>
    public bool HasOtherActiveTask(ServiceTask task) => Tasks.Any(t => t.Id != task.Id && !t.IsOver);

    /// <summary>
    /// The task whose end decides what follows. Replacements that were stopped before they started do not count: their
    /// predecessor kept the slot.
    /// </summary>
    public ServiceTask? Newest => Tasks.LastOrDefault(t => !HasStoodDown(t)) ?? (Tasks.Count > 0 ? Tasks[^1] : null);

    /// <summary>
    /// The tasks of the service's current revision, without those that ended before the service had another revision
    /// for a while: a job that completed then runs again, and must be waited for again.
    /// </summary>
    public static IEnumerable<ServiceTask> GetCurrentTasks(Snapshot state, Service service) =>
        ListForService(state, service).SelectMany(slot => slot.GetCurrentTasks(service.Revision));

    private IEnumerable<ServiceTask> GetCurrentTasks(int revision)
    {
        var since = 0;
        for (var index = 0; index < Tasks.Count; index++)
        {
            if (Tasks[index].Revision != revision && !HasStoodDown(Tasks[index]))
                since = index + 1;
        }

        return Tasks.Where((task, index) => task.Revision == revision && (index >= since || task.IsLive));
    }

    private static bool HasStoodDown(ServiceTask task) =>
        task is { State: TaskState.Shutdown, IsStopRequested: true, Observed.StartedAt: null, InServiceSince: null };

    /// <summary>All slots of a service that have tasks, in order.</summary>
    public static IReadOnlyList<SlotTasks> ListForService(Snapshot state, Service service) =>
        service.Spec.Mode.IsGlobal
            ?
            [
                .. state
                    .GetTasks(service.Id)
                    .GroupBy(t => t.NodeId)
                    .OrderBy(g => g.Key)
                    .Select(g => new SlotTasks(0, g.Key, OrderByAge([.. g]))),
            ]
            : GroupBySlot(state.GetTasks(service.Id));

    // The tasks are ordered by slot.
    private static List<SlotTasks> GroupBySlot(IEnumerable<ServiceTask> tasks)
    {
        var slots = new List<SlotTasks>();
        var slot = new List<ServiceTask>(1);
        foreach (var task in tasks)
        {
            if (slot.Count > 0 && slot[0].Slot != task.Slot)
            {
                slots.Add(new SlotTasks(slot[0].Slot, null, OrderByAge(slot)));
                slot = new List<ServiceTask>(1);
            }

            slot.Add(task);
        }

        if (slot.Count > 0)
            slots.Add(new SlotTasks(slot[0].Slot, null, OrderByAge(slot)));
        return slots;
    }

    /// <summary>The current state of the same slot.</summary>
    public SlotTasks Reload(ReconcileContext context, ServiceId service) =>
        this with
        {
            Tasks = OrderByAge([
                .. Tasks
                    .Select(t => t.Id)
                    .Union(context.Created.GetValueOrDefault((service, Slot, Node)) ?? [])
                    .Select(context.Tx.Find)
                    .OfType<ServiceTask>()
                    .Where(task => Host is null || task.HostTask == Host.Id),
            ]),
        };

    /// <summary>Returns the part of a sidecar's slot that runs beside one host task.</summary>
    public SlotTasks GetBeside(ServiceTask host) =>
        this with
        {
            Host = host,
            Tasks = [.. Tasks.Where(task => task.HostTask == host.Id)],
        };

    /// <param name="tasks">The tasks, in any order.</param>
    public static SlotTasks OrderByAge(int slot, NodeId? node, List<ServiceTask> tasks) =>
        new(slot, node, OrderByAge(tasks));

    /// <summary>The same slot including a task that was just created for it.</summary>
    public SlotTasks With(ServiceTask created) => this with { Tasks = [.. Tasks, created] };

    // Tasks of one commit have the same time: the later one has the higher revision or restart count.
    private static List<ServiceTask> OrderByAge(List<ServiceTask> tasks) =>
        tasks.Count < 2
            ? tasks
            :
            [
                .. tasks
                    .OrderBy(t => t.CreatedAt)
                    .ThenBy(t => t.Revision)
                    .ThenBy(t => t.RestartCount)
                    .ThenBy(t => t.Id),
            ];
}
