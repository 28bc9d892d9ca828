using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile.Moves;

/// <summary>
/// Carries out a <see cref="TaskMove"/>: the replacement goes into service on the better node, or is prepared there
/// (<see cref="StartFirstPolicy"/>), then the old task stops. Unlike a drain, a move is optional: if anything prevents
/// it, the task stays.
/// </summary>
internal static class TaskMoveReconciler
{
    /// <returns>True when the slot has changed.</returns>
    public static bool Apply(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        bool canStart,
        Lazy<DisruptionBudget> budget
    )
    {
        if (slot.Tasks.LastOrDefault(t => t is { IsLive: true, Move: not null }) is not { Move: { } move } task)
            return false;
        var successor = slot.Tasks.LastOrDefault(t => t.Id != task.Id && t.IsLive);
        if ((FindBlocker(context, service, slot, task, move) ?? FindReplacementBlocker(successor, move)) is { } blocker)
        {
            context.Tx.Put(task with { Move = null });
            context.RecordEvent(task, EventType.TaskStays, $"{task.Name} cannot be moved: {blocker}.");
            return true;
        }

        if (successor is null)
        {
            context.CreateTask(service, slot, DesiredTaskState.Ready);
            return true;
        }

        if (!StartFirstPolicy.IsReady(service, task, successor) || !canStart || !budget.Value.TryReserveStop(task))
            return false;
        context.Stop(task);
        context.RecordEvent(
            task,
            EventType.TaskMoved,
            $"{task.Name} stops: its replacement {(StartFirstPolicy.IsSafe(service) ? "is receiving traffic" : "is ready")} on node {context.Tx.State.Find(move.To)?.Name}."
        );
        return true;
    }

    private static string? FindBlocker(
        ReconcileContext context,
        Service service,
        SlotTasks slot,
        ServiceTask task,
        TaskMove move
    )
    {
        if (context.Tx.State.Find(move.To) is not { } target)
            return "the target node was removed";
        if (!target.TakesTasks)
            return $"node {target.Name} is not accepting tasks";
        if (task.Revision != service.Revision)
            return "its service is being updated, which replaces it";
        if (task.State != TaskState.Running)
            return "it is no longer running";
        return
            slot.Tasks.LastOrDefault(t =>
                t.Id != task.Id && t.CreatedAt >= move.Since && t.State is TaskState.Failed or TaskState.Rejected
            )
                is { } failed
            ? $"its replacement failed on node {target.Name}: {failed.Observed.Reason.TrimEnd('.')}"
            : null;
    }

    // The replacement is placed in the round that created it, or in the next one.
    private static string? FindReplacementBlocker(ServiceTask? successor, TaskMove move) =>
        successor switch
        {
            null => null,
            { NodeId: null } => !successor.Observed.IsUnschedulable ? null : "no other node has room for it any more",
            { NodeId: { } at } when at != move.To => "the other node has no room for it any more",
            _ => null,
        };
}
