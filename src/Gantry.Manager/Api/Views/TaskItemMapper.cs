using Gantry.Manager.Control;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Api.Views;

/// <summary>Converts tasks to their API representation. Pure.</summary>
internal static class TaskItemMapper
{
    public static TaskItem Of(Snapshot state, ServiceTask task)
    {
        var service = state.Find(task.ServiceId);
        var node = NodeName(state, task);
        return new TaskItem(
            task.Id,
            NameOf(state, task),
            task.Stack,
            task.Service,
            task.ServiceId,
            task.Slot,
            task.Revision,
            state.FindRevision(task.ServiceId, task.Revision)?.Container.Image ?? "",
            node,
            // As in docker: a task that has ended or was replaced is not meant to run, though its record may still say so.
            task.IsOver ? DesiredTaskState.Shutdown : task.Desired,
            task.StateWord,
            task.IsInService,
            task.RestartCount,
            service is null || task.IsOver ? [] : ServiceItemMapper.PortsOf(service, service.Spec),
            task.CreatedAt,
            GetStatus(task))
        {
            RestartsAt = IsRestarting(task) ? task.NotBefore : null,
            Overrides = task.IsLive && service is { Overrides.IsEmpty: false } ? [.. ServiceOverrideFormatter.Of(service)] : [],
            LostAt = task.HasEnded ? null : task.LostAt,
            NodeProblem = NodeLossTracker.UnheardOn(state, task)?.Problem,
        };
    }

    /// <summary>The observed status as people see it: a task between two attempts waits for a time, not for a node.</summary>
    public static ObservedTaskStatus GetStatus(ServiceTask task) =>
        IsRestarting(task) ? task.Observed with { Message = $"Restarts at {task.NotBefore:HH:mm:ss} UTC." } : task.Observed;

    private static bool IsRestarting(ServiceTask task) =>
        task is { NodeId: null, NotBefore: not null } && task.Observed.Message == TaskStatusMessages.NoNodeYet;

    /// <summary><c>stack_service.slot</c>, or <c>stack_service.node</c> by the node's name for a global service.</summary>
    public static string NameOf(Snapshot state, ServiceTask task) =>
        task.Slot > 0 ? task.Name : $"{task.Stack}_{task.Service}.{NodeName(state, task) ?? "none"}";

    /// <summary>The slot of a task within its service. For a global service, the node is the slot.</summary>
    public static (int Slot, NodeId Node) SlotOf(ServiceTask task) => (task.Slot, task.Slot > 0 ? default : task.NodeId ?? default);

    /// <summary>One task per slot: the newest live one, or else the last that ended, unless it was asked to stop.</summary>
    public static IEnumerable<ServiceTask> Present(Snapshot state, Service service)
    {
        var slots = new SortedDictionary<(int Slot, NodeId Node), ServiceTask>();
        foreach (var task in state.TasksOf(service.Id))
        {
            var slot = SlotOf(task);
            if (!slots.TryGetValue(slot, out var shown) || IsShownBefore(task, shown))
                slots[slot] = task;
        }

        // Several runs of a job may be in progress at the same time.
        var beside = service.Spec.Mode.IsJob ? state.TasksOf(service.Id).Where(t => t.IsLive && slots[SlotOf(t)].Run != t.Run) : [];
        return slots.Values.Where(t => !t.HasEnded || (t.State != TaskState.Shutdown && IsWanted(service, t))).Concat(beside);
    }

    private static bool IsShownBefore(ServiceTask task, ServiceTask other)
    {
        if (task.IsLive != other.IsLive)
            return task.IsLive;
        if (task.HasEnded != other.HasEnded)
            return !task.HasEnded;
        return (task.Revision, task.CreatedAt, task.RestartCount).CompareTo((other.Revision, other.CreatedAt, other.RestartCount)) > 0;
    }

    private static bool IsWanted(Service service, ServiceTask task) => task.Slot == 0 || task.Slot <= service.WantedReplicas;

    private static string? NodeName(Snapshot state, ServiceTask task) =>
        task.NodeId is { } id ? state.Find(id)?.Name ?? id.ToString() : null;
}
