using Gantry.Model.Events;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Reconcile.Moves;

/// <summary>
/// Moves the tasks of one service to other nodes, for each <see cref="MoveReason"/>, by the steps of <see cref="SlotReplacement"/>.
/// Valid for one round.
/// </summary>
/// <param name="canStart">Whether the service has what it needs to start.</param>
internal sealed class TaskMoveReconciler(
    ReconcileContext context,
    Service service,
    bool canStart,
    Lazy<DisruptionBudget> budget,
    TasksLeavingNode leaving
)
{
    /// <returns>The slot afterwards.</returns>
    public SlotTasks Apply(SlotTasks slot)
    {
        // A global service stops with its node, and a sidecar follows the service whose network it uses.
        if (service.Spec.Mode == ServiceMode.Global || SidecarReconciler.IsOne(service))
            return slot;

        foreach (var id in slot.Tasks.Select(task => task.Id).ToList())
        {
            var task = slot.Tasks.First(current => current.Id == id);
            if (!task.IsLive)
                continue;
            var hasChanged = FindReason(task) is { } reason ? Move(slot, task, reason) : StopIfSpare(slot, task);
            if (hasChanged)
                slot = slot.Reload(context, service.Id);
        }

        return slot;
    }

    private MoveReason? FindReason(ServiceTask task)
    {
        if (leaving.IsOnDrained(task))
            return MoveReason.Drain;
        if (leaving.IsMisplaced(task))
            return MoveReason.Relocation;
        return task.Move is null ? null : MoveReason.Rebalance;
    }

    /// <returns>Whether the slot has changed.</returns>
    private bool Move(SlotTasks slot, ServiceTask task, MoveReason reason)
    {
        var next = slot.Tasks.FirstOrDefault(other => other.Id != task.Id && other.IsLive && !leaving.Contains(other));
        if (reason == MoveReason.Rebalance && FindRebalanceBlocker(task, next) is { } blocker)
            return CancelRebalance(task, blocker);
        if (task.State != TaskState.Running)
            return TryStop(task);
        if (task.Revision != service.Revision)
            return !IsReplacedByRelease() && TryStop(task);
        return TakeStep(slot, task, next, reason);
    }

    private bool TakeStep(SlotTasks slot, ServiceTask task, ServiceTask? next, MoveReason reason)
    {
        var replacement = new SlotReplacement(context.Tx.Base, service, canStart, context.Now);
        switch (replacement.Decide(slot, task, next))
        {
            case ReplacementStep.Create:
                return TryCreate(slot, task, reason);
            case ReplacementStep.StopOld:
                return TryHandOver(task, next!, reason);
            case ReplacementStep.GiveUp obstacle:
                return GiveUp(task, reason, obstacle);
            case ReplacementStep.Wait { Until: { } until }:
                context.Schedule.Schedule(service.Id, until);
                return false;
            default:
                return false;
        }
    }

    // A release that makes progress puts the new task on another node anyway.
    private bool IsReplacedByRelease()
    {
        var waitsForUser =
            service.IsHalted
            || service.Rollout is { IsPaused: true }
            || RolloutProgressLimit.HasStepsLeft(service, service.Rollout);
        var lacksNode = context.Tx.Base.GetTasks(service.Id).Any(task => task.IsLive && task.Observed.IsUnschedulable);
        return canStart && !waitsForUser && !lacksNode;
    }

    private bool TryCreate(SlotTasks slot, ServiceTask task, MoveReason reason)
    {
        if (reason == MoveReason.Relocation && !CanRelocateNow(slot, task))
            return false;
        context.CreateTask(service, slot, DesiredTaskState.Ready);
        return true;
    }

    // A replacement that was itself misplaced has been stopped, and the next one may be too.
    private bool CanRelocateNow(SlotTasks slot, ServiceTask task)
    {
        var lastEnd = slot.Tasks.Where(other => other.CreatedAt > task.CreatedAt).Max(other => other.EndedAt);
        var retryAt = lastEnd + SlotReplacement.RetryDelay;
        if (retryAt is null || retryAt <= context.Now)
            return leaving.CanReplace(slot);
        context.Schedule.Schedule(service.Id, retryAt.Value);
        return false;
    }

    private bool TryHandOver(ServiceTask task, ServiceTask next, MoveReason reason)
    {
        if (!TryStop(task))
            return false;
        if (reason == MoveReason.Drain)
            return true;

        var progress = StartFirstPolicy.IsSafe(service) ? "is receiving traffic" : "is ready";
        var message =
            reason == MoveReason.Rebalance
                ? $"{task.Name} stops: its replacement {progress} on node {GetNodeName(next)}."
                : $"{task.Name} is being stopped on node {GetNodeName(task)}, because the placement rules of its service no longer allow this node; its replacement is on node {GetNodeName(next)}.";
        context.RecordEvent(task, EventType.TaskMoved, message);
        return true;
    }

    private bool GiveUp(ServiceTask task, MoveReason reason, ReplacementStep.GiveUp obstacle)
    {
        if (reason == MoveReason.Rebalance)
            return CancelRebalance(task, Describe(obstacle));

        var node = context.Tx.Base.Find(task.NodeId!.Value);
        var mustStop = reason == MoveReason.Drain && obstacle.StopsOldTaskInDrain(node!);
        if (mustStop && TryStop(task))
            return true;
        if (obstacle.Task.EndedAt is { } failedAt)
            context.Schedule.Schedule(service.Id, failedAt + SlotReplacement.RetryDelay);
        return false;
    }

    private bool TryStop(ServiceTask task)
    {
        if (!budget.Value.TryReserveStop(task))
            return false;
        context.Stop(task);
        return true;
    }

    private string Describe(ReplacementStep.GiveUp obstacle)
    {
        var next = obstacle.Task;
        if (obstacle.Why == ReplacementObstacle.Failure)
            return $"its replacement failed on node {GetNodeName(next)}: {next.Observed.Reason.TrimEnd('.')}";
        if (obstacle.Why == ReplacementObstacle.Prerequisite)
            return $"its replacement is {ServiceStartPrerequisiteCheck.GetWaitReason(context.Tx.State, service)}";
        return "no other node has room for it any more";
    }

    private string? FindRebalanceBlocker(ServiceTask task, ServiceTask? next)
    {
        if (context.Tx.Base.Find(task.Move!.To) is not { } target)
            return "the target node was removed";
        if (!target.TakesTasks)
            return $"node {target.Name} is not accepting tasks";
        if (task.Revision != service.Revision)
            return "its service is being updated, which replaces it";
        if (task.State != TaskState.Running)
            return "it is no longer running";
        return next?.NodeId is { } placed && placed != target.Id ? "the other node has no room for it any more" : null;
    }

    private bool CancelRebalance(ServiceTask task, string reason)
    {
        context.Tx.Put(task with { Move = null });
        context.RecordEvent(task, EventType.TaskStays, $"{task.Name} cannot be moved: {reason}.");
        return true;
    }

    /// <summary>Stops a replacement that is no longer needed, because the task that it replaces need not move any more.</summary>
    private bool StopIfSpare(SlotTasks slot, ServiceTask task)
    {
        var isWaiting = task.Desired == DesiredTaskState.Ready;
        if (slot.Tasks.Count == 1 || (!isWaiting && !StartFirstPolicy.IsSafe(service)))
            return false;

        // Of two tasks that both run, the older one stays.
        var others = isWaiting
            ? slot.Tasks.Where(other => other.Id != task.Id)
            : slot.Tasks.TakeWhile(other => other.Id != task.Id);
        var isSpare = others.Any(other =>
            other is { IsLive: true, Desired: DesiredTaskState.Running }
            && other.Revision == task.Revision
            && FindReason(other) is null
        );
        if (isSpare)
            context.Stop(task);
        return isSpare;
    }

    private string? GetNodeName(ServiceTask task) => task.NodeId is { } id ? context.Tx.Base.Find(id)?.Name : null;
}
