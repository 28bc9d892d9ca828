using System.Runtime.CompilerServices;
using Gantry.Manager.Changes;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>
/// Indexes a service's tasks by slot and by visibility in lists. Computed once for all watchers and for each burst of
/// changes.
/// </summary>
internal sealed class ServiceSlotIndex
{
    // The key is replaced whenever a task of the service changes.
    private static readonly ConditionalWeakTable<object, ServiceSlotIndex> Cache = [];

    private readonly Service _service;
    private readonly ILookup<(int Slot, NodeId Node), TaskId> _tasks;
    private readonly HashSet<TaskId> _present;
    private readonly HashSet<(int Slot, NodeId Node)> _slots;

    private ServiceSlotIndex(Snapshot state, Service service)
    {
        _service = service;
        _tasks = state.GetTasks(service.Id).ToLookup(TaskSlotQueries.GetSlot, t => t.Id);
        var present = TaskSlotQueries.GetCurrentTasks(state, service).ToList();
        _present = [.. present.Select(t => t.Id)];
        _slots = [.. present.Select(TaskSlotQueries.GetSlot)];
    }

    public static ServiceSlotIndex FromService(Snapshot state, Service service)
    {
        if (state.GetTasksChangeToken(service.Id) is not { } mark)
            return new ServiceSlotIndex(state, service);
        if (Cache.TryGetValue(mark, out var known) && ReferenceEquals(known._service, service))
            return known;
        var slots = new ServiceSlotIndex(state, service);
        Cache.AddOrUpdate(mark, slots);
        return slots;
    }

    /// <summary>Whether lists of current tasks contain the task.</summary>
    public bool IsPresent(ServiceTask task) => _present.Contains(task.Id);

    /// <summary>Whether the service still has the task's slot.</summary>
    public bool HasSlot(ServiceTask task) => _slots.Contains(TaskSlotQueries.GetSlot(task));

    /// <summary>Returns all tasks that have occupied this task's slot.</summary>
    public IEnumerable<TaskId> GetSlotHistory(ServiceTask task) => _tasks[TaskSlotQueries.GetSlot(task)];
}
