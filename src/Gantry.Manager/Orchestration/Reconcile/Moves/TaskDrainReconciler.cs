using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile.Moves;

/// <summary>
/// Moves the task of one slot off a node that it must leave. Its replacement first starts on another node, or is
/// prepared there if the two must not run at the same time (<see cref="StartFirstPolicy"/>). If no node fits, or the
/// replacement fails, a task on a drained node is stopped anyway, but never more tasks of a service at a time than may
/// be out of service; a misplaced one runs on.
/// </summary>
internal static class TaskDrainReconciler
{
    /// <summary>After a replacement has failed, no other is tried for this time.</summary>
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMinutes(1);

    /// <returns>True when the slot has changed.</returns>
    public static bool Apply(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        Lazy<DisruptionBudget> budget,
        TasksLeavingNode leaving
    )
    {
        // Tasks of a global service are stopped with their node; the service's constraints decide which nodes it runs
        // on.
        if (service.Spec.Mode == ServiceMode.Global)
            return false;

        var isChanged = false;
        foreach (var task in slot.Tasks.Where(t => t.IsLive).ToList())
        {
            var hasChanged =
                leaving.IsOnDrained(task) ? DrainTask(context, service, slot, task, budget, leaving)
                : leaving.IsMisplaced(task) ? Relocate(context, service, slot, task, budget, leaving)
                : CancelReplacement(context, service, slot, task, leaving);
            if (!hasChanged)
                continue;
            isChanged = true;
            slot = slot.Reload(context, service.Id);
        }

        return isChanged;
    }

    private static bool DrainTask(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        Lazy<DisruptionBudget> budget,
        TasksLeavingNode leaving
    )
    {
        var successor = FindSuccessor(slot, task, leaving);
        var canWait =
            task.State == TaskState.Running
            && task.Revision == service.Revision
            && !slot.Tasks.Any(other => IsFailedReplacement(other, task, context.Now));
        if (canWait && successor is not null && IsOnItsWay(service, task, successor))
            return false;
        if (canWait && successor is null)
            context.CreateTask(service, slot, DesiredTaskState.Ready);
        else if (budget.Value.TryReserveStop(task))
            context.Stop(task);
        else
            return false;
        return true;
    }

    private static bool Relocate(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        Lazy<DisruptionBudget> budget,
        TasksLeavingNode leaving
    )
    {
        if (task.State != TaskState.Running)
        {
            context.Stop(task);
            return true;
        }

        if (FindSuccessor(slot, task, leaving) is not { } successor)
        {
            var retryAt =
                slot.Tasks.Where(t => t.HasEnded && t.CreatedAt > task.CreatedAt).Max(t => t.EndedAt) + RetryDelay;
            if (retryAt > context.Now)
                context.Schedule.Schedule(service.Id, retryAt.Value);
            else if (leaving.CanReplace(slot))
                return context.CreateTask(service, slot, DesiredTaskState.Ready) is not null;
            return false;
        }

        if (!StartFirstPolicy.IsReady(service, task, successor) || !budget.Value.TryReserveStop(task))
            return false;
        context.Stop(task);
        context.RecordEvent(
            task,
            EventType.TaskMoved,
            $"{task.Name} is being stopped on node {GetNodeName(context, task)}, because the placement rules of its service no longer allow this node; its replacement is on node {GetNodeName(context, successor)}."
        );
        return true;
    }

    // The slot also has the tasks of a release that was rolled back, and of an earlier drain or move.
    private static bool IsFailedReplacement(ServiceTask other, ServiceTask task, DateTimeOffset now) =>
        other is { HasEnded: true, IsStopRequested: false }
        && other.Revision == task.Revision
        && other.CreatedAt > task.CreatedAt
        && now - other.EndedAt < RetryDelay;

    private static string? GetNodeName(ReconcileContext context, ServiceTask task) =>
        task.NodeId is { } id ? context.Tx.State.Find(id)?.Name : null;

    private static ServiceTask? FindSuccessor(SlotTasks slot, ServiceTask task, TasksLeavingNode leaving) =>
        slot.Tasks.FirstOrDefault(t => t.Id != task.Id && t.IsLive && !leaving.Contains(t));

    /// <summary>Whether the replacement is not ready yet, and placing it has not failed.</summary>
    private static bool IsOnItsWay(Service service, ServiceTask task, ServiceTask successor) =>
        !StartFirstPolicy.IsReady(service, task, successor)
        && (successor.NodeId is not null || !successor.Observed.IsUnschedulable);

    /// <summary>
    /// Stops the replacement because it is no longer needed: the node accepts tasks again, or the task need not move.
    /// </summary>
    private static bool CancelReplacement(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        TasksLeavingNode leaving
    )
    {
        var others =
            task.Desired == DesiredTaskState.Ready ? slot.Tasks.Where(t => t.Id != task.Id)
            : StartFirstPolicy.IsSafe(service) ? slot.Tasks.TakeWhile(t => t.Id != task.Id)
            : [];
        var isSpare = others.Any(t =>
            t is { IsLive: true, Desired: DesiredTaskState.Running, Move: null }
            && t.Revision == task.Revision
            && !leaving.Contains(t)
        );
        if (isSpare)
            context.Stop(task);
        return isSpare;
    }
}
