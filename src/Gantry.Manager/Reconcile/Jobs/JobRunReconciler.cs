using Gantry.Manager.Reconcile.Restarts;
using Gantry.Model.Jobs;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Reconcile.Jobs;

/// <summary>
/// Carries out one run of a job: starts as many tasks at a time as allowed, replaces those that fail, and ends the run when
/// every slot has completed, or one has failed too often. Idempotent.
/// </summary>
internal static class JobRunReconciler
{
    /// <param name="waitsFor">What the service needs before it may start, for people; null when it may.</param>
    public static void Apply(ReconcileContext context, Service service, JobRun run, string? waitsFor)
    {
        if (run.StartedAt is null && Predecessor(context, service, run) is { } predecessor)
        {
            Put(context, run, run with { Reason = predecessor });
            return;
        }

        var slots = JobSlot.Of(context, service, run);
        var next = Counted(context, service, run, slots, waitsFor);
        if (slots.Select(s => s.FinalFailure(service.Spec.Restart)).FirstOrDefault(t => t is not null) is { } final)
            JobReconciler.Finish(context, next, JobRunState.Failed, ReasonOf(context, final));
        else if (slots.Count > 0 && next.Succeeded == next.Wanted)
            JobReconciler.Finish(context, next, JobRunState.Succeeded, reason: null);
        else if (DeadlineOf(context, service, next) is { } deadline)
            JobReconciler.Finish(context, next, JobRunState.Failed, $"It did not finish within its deadline of {deadline.TotalSeconds:0.###} s.");
        else
            Continue(context, service, Put(context, run, next), slots, mayStart: waitsFor is null);
    }

    private static JobRun Counted(ReconcileContext context, Service service, JobRun run, List<JobSlot> slots, string? waitsFor)
    {
        var next = run with
        {
            Wanted = slots.Count,
            Succeeded = slots.Count(s => s.HasCompleted),
            Failed = slots.Sum(s => s.Failures),
            Reason = waitsFor ?? (slots.Count == 0 ? context.MissingNodeOf(service) : null),
        };
        return waitsFor is null && run.StartedAt is null ? next with { State = JobRunState.Running, StartedAt = context.Now } : next;
    }

    /// <returns>Which earlier run it waits for, for people; null when it may start.</returns>
    private static string? Predecessor(ReconcileContext context, Service service, JobRun run)
    {
        if (service.Spec.Cron is { Overlap: CronOverlapPolicy.Allow })
            return null;
        var state = context.Tx.State;
        if (state.RunsOf(service.Id).FirstOrDefault(r => !r.HasFinished && r.Number < run.Number) is { } unfinished)
            return $"waiting for run {unfinished.Number} to finish{(unfinished.Revision == run.Revision ? "" : ", which runs the previous version")}";
        return state.TasksOf(service.Id).FirstOrDefault(t => t.Run != run.Number && !t.IsOver) is { } task ? $"waiting for {task.Name} of an earlier run to stop" : null;
    }

    private static void Continue(ReconcileContext context, Service service, JobRun run, List<JobSlot> slots, bool mayStart)
    {
        var room = service.Spec.Job?.Parallelism ?? int.MaxValue;
        foreach (var task in slots.SelectMany(s => s.Tasks.Tasks).Where(t => t.IsLive).TakeWhile(_ => !context.Tx.IsFull))
        {
            Tend(context, service, run, task, mayStart);
            room--;
        }

        foreach (var slot in slots.Where(s => s.IsVacant).TakeWhile(_ => room > 0 && !context.Tx.IsFull))
        {
            var delay = slot.Delay(service.Spec.Restart);
            context.MakeTask(service, slot.Tasks, mayStart ? DesiredTaskState.Running : DesiredTaskState.Ready, delay > TimeSpan.Zero ? context.Now + delay : null, slot.Failures, run: run);
            room--;
        }
    }

    private static void Tend(ReconcileContext context, Service service, JobRun run, ServiceTask task, bool mayStart)
    {
        if (task.Revision != run.Revision || (task.NodeId is { } id && context.Tx.State.Find(id) is { Availability: NodeAvailability.Drain }))
            context.Stop(task);
        else if (task is { Observed.Health: TaskHealth.Unhealthy, State: TaskState.Running })
            context.SetDesired(task, DesiredTaskState.Shutdown);
        else if (mayStart && task.Desired == DesiredTaskState.Ready)
            context.SetDesired(task, DesiredTaskState.Running);
        else if (task.WantsNode && RestartDecision.Sooner(task, service.Spec.Restart, context.Now) is { } sooner)
            context.Tx.Put(task with { NotBefore = sooner });
    }

    private static string ReasonOf(ReconcileContext context, ServiceTask final) =>
        final.RestartCount == 0 ? context.FailureOf(final) : $"{context.FailureOf(final).TrimEnd('.')}, after {final.RestartCount} {(final.RestartCount == 1 ? "retry" : "retries")}.";

    /// <returns>The deadline if it has passed; otherwise null.</returns>
    private static TimeSpan? DeadlineOf(ReconcileContext context, Service service, JobRun run)
    {
        if (service.Spec.Job?.Deadline is not { } deadline || run.StartedAt + deadline is not { } due)
            return null;
        if (due <= context.Now)
            return deadline;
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

/// <summary>One slot of a run, and what the ends of its tasks mean. Pure.</summary>
/// <param name="Tasks">Those of this run alone.</param>
internal sealed record JobSlot(SlotTasks Tasks)
{
    private ServiceTask? Last => Tasks.Newest;

    public bool HasLive => Tasks.HasLive;

    public bool HasCompleted => Tasks.Tasks.Any(t => t.HasCompleted);

    /// <summary>Whether it needs another task, and nothing of the earlier ones is left.</summary>
    public bool IsVacant => !HasCompleted && Tasks.Tasks.All(t => t.IsOver);

    /// <summary>How many of its tasks have failed, including those whose records are gone.</summary>
    public int Failures => Last is null ? 0 : Last.RestartCount + (HasFailed(Last) ? 1 : 0);

    public static List<JobSlot> Of(ReconcileContext context, Service service, JobRun run)
    {
        var tasks = context.Tx.State.TasksOf(service.Id).Where(t => t.Run == run.Number).ToList();
        if (!service.Spec.Mode.IsGlobal)
        {
            var bySlot = tasks.ToLookup(t => t.Slot);
            return [.. Enumerable.Range(1, run.Wanted > 0 ? run.Wanted : service.WantedReplicas).Select(slot => new JobSlot(SlotTasks.Ordered(slot, null, [.. bySlot[slot]])))];
        }

        // A node that is drained or removed meanwhile no longer counts, unless it has completed.
        var byNode = tasks.Where(t => t.NodeId is not null).ToLookup(t => t.NodeId!.Value);
        var nodes = context.NodesFor(service).Union(byNode.Where(of => of.Any(t => t.HasCompleted || !t.IsOver)).Select(of => of.Key)).Order();
        return [.. nodes.Select(node => new JobSlot(SlotTasks.Ordered(0, node, [.. byNode[node]])))];
    }

    /// <returns>The task whose failure ends the run; null while the slot may go on.</returns>
    public ServiceTask? FinalFailure(RestartPolicy policy)
    {
        if (!IsVacant || Last is not { } last || !HasFailed(last))
            return null;

        // A rejected task never ran, so that the next one is still the first run.
        var isOnlyRun = policy.Condition == RestartCondition.None && last.State != TaskState.Rejected;
        return isOnlyRun || last.RestartCount >= (policy.MaxAttempts ?? JobPolicy.DefaultRetries) ? last : null;
    }

    /// <summary>How long to wait before the next task.</summary>
    public TimeSpan Delay(RestartPolicy policy) => Last is not null && HasFailed(Last) ? policy.DelayBefore(Failures) : TimeSpan.Zero;

    /// <summary>
    /// Whether the end of the task counts against the retries. One that was told to stop, or whose node was lost, is replaced
    /// without that; if it must never run twice, it was not marked as lost.
    /// </summary>
    private static bool HasFailed(ServiceTask task) => task is { IsStopRequested: false, IsLost: false }
        && (task.State is TaskState.Failed or TaskState.Rejected or TaskState.Orphaned || task is { State: TaskState.Shutdown, Observed.Health: TaskHealth.Unhealthy });
}
