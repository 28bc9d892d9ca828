using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Names tasks by their slots, and finds the task that stands for each slot. Pure.</summary>
internal static class TaskSlotQueries
{
    /// <summary>
    /// <c>stack_service.slot</c>, or <c>stack_service.node</c> by the node's name for a global service.
    /// </summary>
    public static string GetName(Snapshot state, ServiceTask task) =>
        task.Slot > 0 ? task.Name : $"{task.Stack}_{task.Service}.{FindNodeName(state, task) ?? "none"}";

    /// <summary>The slot of a task within its service. For a global service, the node is the slot.</summary>
    public static (int Slot, NodeId Node) GetSlot(ServiceTask task) =>
        (task.Slot, task.Slot > 0 ? default : task.NodeId ?? default);

    /// <summary>
    /// One task per slot: the newest live one, or else the last that ended, unless it was asked to stop.
    /// </summary>
    public static IEnumerable<ServiceTask> GetCurrentTasks(Snapshot state, Service service)
    {
        var slots = new SortedDictionary<(int Slot, NodeId Node), ServiceTask>();
        foreach (var task in state.GetTasks(service.Id))
        {
            var slot = GetSlot(task);
            if (!slots.TryGetValue(slot, out var shown) || IsShownBefore(task, shown))
                slots[slot] = task;
        }

        // Several runs of a job may be in progress at the same time.
        var beside = service.Spec.Mode.IsJob
            ? state.GetTasks(service.Id).Where(t => t.IsLive && slots[GetSlot(t)].Run != t.Run)
            : [];
        return slots
            .Values.Where(t => !t.HasEnded || (t.State != TaskState.Shutdown && IsWanted(service, t)))
            .Concat(beside);
    }

    public static string? FindNodeName(Snapshot state, ServiceTask task) =>
        task.NodeId is { } id ? state.Find(id)?.Name ?? id.ToString() : null;

    private static bool IsShownBefore(ServiceTask task, ServiceTask other)
    {
        if (task.IsLive != other.IsLive)
            return task.IsLive;
        if (task.HasEnded != other.HasEnded)
            return !task.HasEnded;
        return (task.Revision, task.CreatedAt, task.RestartCount).CompareTo(
                (other.Revision, other.CreatedAt, other.RestartCount)
            ) > 0;
    }

    private static bool IsWanted(Service service, ServiceTask task) =>
        task.Slot == 0 || task.Slot <= service.WantedReplicas;
}
