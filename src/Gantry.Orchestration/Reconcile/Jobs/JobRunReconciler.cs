using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Reconcile.Restarts;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>
/// Carries out one run of a job: starts as many tasks at a time as allowed, replaces those that fail, and ends the run
/// when every slot has completed, or one has failed too often. Idempotent.
/// </summary>
internal static class JobRunReconciler
{
    /// <param name="waitsFor">The reason why the service cannot start yet, for display; null if it can start.</param>
    public static void Apply(ReconcileContext context, Service service, JobRun run, string? waitsFor)
    {
        if (run.StartedAt is null && DescribeBlockingRun(context, service, run) is { } predecessor)
        {
            Put(context, run, run with { Reason = predecessor });
            return;
        }

        var slots = JobSlot.ListForRun(context, service, run);
        var next = UpdateCounts(context, service, run, slots, waitsFor);
        if (slots.Select(s => s.FindFinalFailure(service.Spec.Restart)).FirstOrDefault(t => t is not null) is { } final)
            JobReconciler.Finish(context, next, JobRunState.Failed, DescribeFailure(context, final));
        else if (slots.Count > 0 && next.Succeeded == next.Wanted)
            JobReconciler.Finish(context, next, JobRunState.Succeeded, reason: null);
        else if (GetExceededDeadline(context, service, next) is { } timeout)
            JobReconciler.Finish(
                context,
                next,
                JobRunState.Failed,
                $"It did not finish within its deadline of {timeout.TotalSeconds:0.###} s."
            );
        else
            Continue(context, service, Put(context, run, next), slots, canStart: waitsFor is null);
    }

    private static JobRun UpdateCounts(
        ReconcileContext context,
        Service service,
        JobRun run,
        List<JobSlot> slots,
        string? waitsFor
    )
    {
        var next = run with
        {
            Wanted = slots.Count,
            Succeeded = slots.Count(s => s.HasCompleted),
            Failed = slots.Sum(s => s.Failures),
            Reason = waitsFor ?? (slots.Count == 0 ? context.MissingNodeOf(service) : null),
        };
        return waitsFor is null && run.StartedAt is null
            ? next with
            {
                State = JobRunState.Running,
                StartedAt = context.Now,
            }
            : next;
    }

    /// <returns>A description of the earlier run that blocks this one, or null if this run may start.</returns>
    private static string? DescribeBlockingRun(ReconcileContext context, Service service, JobRun run)
    {
        if (service.Spec.Cron is { Overlap: CronOverlapPolicy.Allow })
            return null;
        var state = context.Tx.State;
        if (state.GetRuns(service.Id).FirstOrDefault(r => !r.HasFinished && r.Number < run.Number) is { } unfinished)
            return $"waiting for run {unfinished.Number} to finish{(unfinished.Revision == run.Revision ? "" : ", which runs the previous version")}";
        return state.GetTasks(service.Id).FirstOrDefault(t => t.Run != run.Number && !t.IsOver) is { } task
            ? $"waiting for {task.Name} of an earlier run to stop"
            : null;
    }

    private static void Continue(
        ReconcileContext context,
        Service service,
        JobRun run,
        List<JobSlot> slots,
        bool canStart
    )
    {
        var capacity = service.Spec.Job?.Parallelism ?? int.MaxValue;
        foreach (
            var task in slots.SelectMany(s => s.Tasks.Tasks).Where(t => t.IsLive).TakeWhile(_ => !context.Tx.IsFull)
        )
        {
            ReconcileTask(context, service, run, task, canStart);
            capacity--;
        }

        foreach (var slot in slots.Where(s => s.IsVacant).TakeWhile(_ => capacity > 0 && !context.Tx.IsFull))
        {
            var delay = slot.GetRetryDelay(service.Spec.Restart);
            context.CreateTask(
                service,
                slot.Tasks,
                canStart ? DesiredTaskState.Running : DesiredTaskState.Ready,
                delay > TimeSpan.Zero ? context.Now + delay : null,
                slot.Failures,
                run: run
            );
            capacity--;
        }
    }

    private static void ReconcileTask(
        ReconcileContext context,
        Service service,
        JobRun run,
        ServiceTask task,
        bool canStart
    )
    {
        if (
            task.Revision != run.Revision
            || (task.NodeId is { } id && context.Tx.State.Find(id) is { Availability: NodeAvailability.Drain })
        )
            context.Stop(task);
        else if (task is { Observed.Health: TaskHealth.Unhealthy, State: TaskState.Running })
            context.SetDesired(task, DesiredTaskState.Shutdown);
        else if (canStart && task.Desired == DesiredTaskState.Ready)
            context.SetDesired(task, DesiredTaskState.Running);
        else if (
            task.WantsNode
            && RestartDecision.FindEarlierRestartTime(task, service.Spec.Restart, context.Now) is { } sooner
        )
            context.Tx.Put(task with { NotBefore = sooner });
    }

    private static string DescribeFailure(ReconcileContext context, ServiceTask final) =>
        final.RestartCount == 0
            ? context.DescribeFailure(final)
            : $"{context.DescribeFailure(final).TrimEnd('.')}, after {final.RestartCount} {(final.RestartCount == 1 ? "retry" : "retries")}.";

    /// <returns>The deadline if it has passed; otherwise null.</returns>
    private static TimeSpan? GetExceededDeadline(ReconcileContext context, Service service, JobRun run)
    {
        if (service.Spec.Job?.Deadline is not { } timeout || run.StartedAt + timeout is not { } due)
            return null;
        if (due <= context.Now)
            return timeout;
        context.Schedule.Schedule(service.Id, due);
        return null;
    }

    private static JobRun Put(ReconcileContext context, JobRun run, JobRun next)
    {
        if (next != run)
            context.Tx.Put(next);
        return next;
    }
}
