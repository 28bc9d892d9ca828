using Gantry.Manager.Changes;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>Selects which tasks a list shows.</summary>
internal sealed record TaskFilter(string? Stack, ServiceId? Service, NodeId? Node, EndedTaskInclusionMode History)
{
    public IEnumerable<ServiceTask> Apply(Snapshot state) =>
        from service in GetServices(state).OrderBy(s => s.FullName, StringComparer.Ordinal)
        from task in GetTasks(state, service)
        where Matches(task) && !IsEndedCommand(service, task)
        select task;

    public bool Matches(ServiceTask task) =>
        (Stack is null || task.Stack == Stack)
        && (Service is null || task.ServiceId == Service)
        && (Node is null || task.NodeId == Node);

    public bool IsVisible(Snapshot state, ServiceTask task) =>
        Matches(task)
        && (
            History == EndedTaskInclusionMode.All
            || (
                state.Find(task.ServiceId) is { } service
                && !IsEndedCommand(service, task)
                && IsVisible(ServiceSlotIndex.FromService(state, service), task)
            )
        );

    /// <summary>
    /// The ids of list items that a changed task affects: a new task of a slot replaces the one that was shown for it.
    /// </summary>
    public IEnumerable<TaskId> GetAffectedIds(Snapshot state, ServiceTask task) =>
        History == EndedTaskInclusionMode.All || state.Find(task.ServiceId) is not { } service
            ? [task.Id]
            : ServiceSlotIndex.FromService(state, service).GetSlotHistory(task).Append(task.Id);

    // The task of 'gantry run' has no slot that would be refilled. It is listed with all tasks, or when asked for by
    // name.
    private bool IsEndedCommand(Service service, ServiceTask task) =>
        Service is null && History != EndedTaskInclusionMode.All && service.OneOffOf is not null && task.HasEnded;

    private IEnumerable<ServiceTask> GetTasks(Snapshot state, Service service) =>
        History switch
        {
            EndedTaskInclusionMode.All => state.GetTasks(service.Id),
            EndedTaskInclusionMode.None => TaskSlotQueries.GetCurrentTasks(state, service),
            EndedTaskInclusionMode.OfSlots or _ => state
                .GetTasks(service.Id)
                .Where(t => IsVisible(ServiceSlotIndex.FromService(state, service), t)),
        };

    private bool IsVisible(ServiceSlotIndex slots, ServiceTask task) =>
        History == EndedTaskInclusionMode.None ? slots.IsPresent(task) : slots.HasSlot(task);

    private IEnumerable<Service> GetServices(Snapshot state)
    {
        if (Service is { } id)
            return state.Find(id) is { } service ? [service] : [];
        return Stack is { } stack ? state.GetServices(stack) : state.Services;
    }
}

/// <summary>Which ended tasks a list includes.</summary>
internal enum EndedTaskInclusionMode
{
    /// <summary>One task per slot.</summary>
    None,

    /// <summary>Includes the previous tasks of the listed slots.</summary>
    OfSlots,

    /// <summary>Also the tasks of slots that are gone, for example after scaling down.</summary>
    All,
}
