using Gantry.Manager.State;
using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Reconcile.Jobs;

/// <summary>
/// Reconciles the runs of a job: a deploy of a new revision and the schedule create them, and each is carried out until it
/// has finished. Idempotent.
/// </summary>
internal static class JobReconciler
{
    /// <summary>For its output to be read.</summary>
    private static readonly TimeSpan OneOffsKeptFor = TimeSpan.FromHours(1);

    public static void Apply(ReconcileContext context, Service service)
    {
        if (service.IsStopped || service.IsRemoved)
            CancelAll(context, service);
        else
            CreateDue(context, service);

        var unfinished = context.Tx.State.RunsOf(service.Id).Where(r => !r.HasFinished).ToList();
        var waitsFor = unfinished.Count > 0 ? ServiceStartPrerequisiteCheck.Waiting(context.Tx.State, service) : null;
        foreach (var run in unfinished.TakeWhile(_ => !context.Tx.IsFull))
            JobRunReconciler.Apply(context, service, run, waitsFor);
        StopLeftOvers(context, service);
        JobHistoryPruner.Apply(context, service);
    }

    /// <summary>Creates a run. Its number is the next one in the store, so that a repeated transaction creates the same run again.</summary>
    public static JobRun Create(ReconcileContext context, Service service, JobTrigger trigger, DateTimeOffset? scheduledFor = null)
    {
        var run = JobRunQueries.Next(context.Tx.State, service, trigger, context.Now) with { ScheduledFor = scheduledFor };
        context.Tx.Put(run);
        return run;
    }

    public static void Finish(ReconcileContext context, JobRun run, JobRunState state, string? reason)
    {
        context.Tx.Put(run with { State = state, Reason = reason, FinishedAt = context.Now });
        var word = state.ToString().ToLowerInvariant();
        context.Tx.AddEvent(new ClusterEvent(context.Now, EventType.Ended(state), $"{run.Name} {word}{(reason is null ? "." : $": {reason}")}") { Stack = run.Stack, Service = run.Service });
    }

    private static void CreateDue(ReconcileContext context, Service service)
    {
        var tx = context.Tx;
        if (service.OneOffOf is not null)
        {
            RemoveWhenRead(context, service);
            return;
        }

        // A run that has not started yet gets the newest revision.
        foreach (var run in tx.State.RunsOf(service.Id).Where(r => r is { HasFinished: false, StartedAt: null } && r.Revision != service.Revision).ToList())
            tx.Put(run with { Revision = service.Revision });
        if (service.Spec.Cron is { } cron)
            CronRunReconciler.Apply(context, service, cron);
        else if (service.WantedReplicas > 0 && JobRunQueries.Current(tx.State, service).All(run => JobRunQueries.IsToBeRepeated(service, run)))
            Create(context, service, JobTrigger.Deploy);
    }

    private static void RemoveWhenRead(ReconcileContext context, Service oneOff)
    {
        if (JobRunQueries.Newest(context.Tx.State, oneOff)?.FinishedAt + OneOffsKeptFor is not { } due)
            return;
        if (due <= context.Now)
            context.Tx.Put(oneOff with { IsRemoved = true });
        else
            context.Schedule.Schedule(oneOff.Id, due);
    }

    private static void CancelAll(ReconcileContext context, Service service)
    {
        foreach (var run in context.Tx.State.RunsOf(service.Id).Where(r => !r.HasFinished).ToList().TakeWhile(_ => !context.Tx.IsFull))
            Finish(context, run, JobRunState.Cancelled, service.IsRemoved ? "The service was removed." : "The stack was stopped.");

        // When it is started again, the times in between are not made up for.
        if (service.CronStart is not null)
            context.Tx.Put(service with { CronStart = null });
    }

    // Also tasks from before the service became a job.
    private static void StopLeftOvers(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        var unfinished = state.RunsOf(service.Id).Where(r => !r.HasFinished).Select(r => (int?)r.Number).ToHashSet();
        foreach (var task in state.TasksOf(service.Id).Where(t => !t.HasEnded && !t.IsStopRequested && !unfinished.Contains(t.Run)).ToList().TakeWhile(_ => !context.Tx.IsFull))
            context.Stop(task);
    }
}

/// <summary>
/// Creates the run of a schedule when it is due. Each run stores the time in the schedule that it belongs to, and later
/// times alone are due: whatever happens to the server, a time has one run at most.
/// </summary>
internal static class CronRunReconciler
{
    /// <summary>A run that starts later than this was missed. A restart of the server takes less.</summary>
    private static readonly TimeSpan Punctual = TimeSpan.FromMinutes(1);

    /// <summary>If a stored time is further ahead than this, the clock was badly wrong and the schedule starts anew.</summary>
    private static readonly TimeSpan MostAhead = TimeSpan.FromHours(1);

    /// <summary>Runs that never finish, for example because no node has room, must not fill the store.</summary>
    private const int MostUnfinished = 100;

    public static void Apply(ReconcileContext context, Service service, CronPolicy cron)
    {
        // In a plan no time passes. Another machine may know other time zones than the one that accepted the file.
        if (context.IsPlan || CronSchedule.Of(cron) is not { } schedule)
            return;
        if (service.IsCronSuspended)
        {
            Restart(context, service, null);
            return;
        }

        var delay = JobRunQueries.DelayOf(service, cron);
        var until = context.Now - delay;
        var handled = HandledUntil(context, service, cron);
        if (handled is null || handled > context.Now + MostAhead)
            Restart(context, service, new ObservedCronSchedule(cron.Schedule, cron.TimeZone, context.Now, context.Tx.State.RunsOf(service.Id).LastOrDefault()?.Number ?? 0));
        else if (schedule.Last(handled.Value, until) is { } due)
            CreateFor(context, service, cron, due, isLate: until - due > Punctual);

        // Never earlier than the time from which the schedule counts.
        if (schedule.Next(handled > until ? handled.Value : handled is null ? context.Now : until) is { } next)
            context.Schedule.Schedule(service.Id, next + delay);
    }

    /// <returns>The last time that needs no run any more; null when the schedule is new.</returns>
    private static DateTimeOffset? HandledUntil(ReconcileContext context, Service service, CronPolicy cron)
    {
        if (service.CronStart is not { } start || start.Schedule != cron.Schedule || start.TimeZone != cron.TimeZone)
            return null;
        var newest = context.Tx.State.RunsOf(service.Id).LastOrDefault(r => r.ScheduledFor is not null && r.Number > start.AfterRun)?.ScheduledFor;
        return newest > start.At ? newest : start.At;
    }

    private static void Restart(ReconcileContext context, Service service, ObservedCronSchedule? start)
    {
        if (service.CronStart != start)
            context.Tx.Put(service with { CronStart = start });
    }

    private static void CreateFor(ReconcileContext context, Service service, CronPolicy cron, DateTimeOffset due, bool isLate)
    {
        var earlier = context.Tx.State.RunsOf(service.Id).Where(r => !r.HasFinished).ToList();
        var run = JobReconciler.Create(context, service, JobTrigger.Cron, due);
        if (isLate && cron.Missed == CronMissedRunPolicy.Skip)
            JobReconciler.Finish(context, run, JobRunState.Skipped, "No server was running at the scheduled time, or the clock was changed.");
        else if (cron.Overlap == CronOverlapPolicy.Forbid && earlier.Count > 0)
            JobReconciler.Finish(context, run, JobRunState.Skipped, $"Run {earlier[0].Number} had not finished.");
        else if (earlier.Count >= MostUnfinished)
            JobReconciler.Finish(context, run, JobRunState.Skipped, $"{earlier.Count} earlier runs have not finished.");
        else if (cron.Overlap == CronOverlapPolicy.Replace)
            earlier.ForEach(old => JobReconciler.Finish(context, old, JobRunState.Cancelled, $"Replaced by run {run.Number}."));
    }
}

/// <summary>
/// Limits how many finished runs are kept, with their tasks and containers for their output. Unlike other services, a job
/// keeps them regardless of their age: the last run of a monthly job is a month old.
/// </summary>
internal static class JobHistoryPruner
{
    private const int TasksPerSlot = 2;

    public static void Apply(ReconcileContext context, Service service)
    {
        var tx = context.Tx;
        var runs = tx.State.RunsOf(service.Id).ToList();
        var kept = service.IsRemoved ? [] : Kept(service, runs);
        var tasks = tx.State.TasksOf(service.Id).ToList();
        foreach (var task in tasks.Where(t => t.HasEnded).GroupBy(t => (t.Run, t.Slot, Node: t.Slot > 0 ? null : t.NodeId)).SelectMany(slot => Surplus(kept, slot.Key.Run, slot)))
        {
            if (tx.IsFull)
                return;
            context.SetDesired(task, DesiredTaskState.Remove);
            if (task.Observed.IsContainerGone)
                tx.Remove(task.Id);
        }

        var used = tasks.Select(t => t.Run).ToHashSet();
        foreach (var run in runs.Where(r => !kept.Contains(r.Number) && !used.Contains(r.Number)).TakeWhile(_ => !tx.IsFull))
            tx.Remove(run);
    }

    private static IEnumerable<ServiceTask> Surplus(HashSet<int> kept, int? run, IEnumerable<ServiceTask> slot) =>
        run is { } number && kept.Contains(number) ? slot.OrderByDescending(t => t.CreatedAt).ThenByDescending(t => t.RestartCount).Skip(TasksPerSlot) : slot;

    // Two more decide what happens next: without the last success a job would run again, and without the last time of its
    // schedule a run could be started twice.
    private static HashSet<int> Kept(Service service, List<JobRun> runs)
    {
        var most = service.Spec.Cron?.History ?? JobPolicy.DefaultHistory;
        var finished = Enumerable.Reverse(runs).Where(r => r.HasFinished).ToList();
        return
        [
            .. runs.Where(r => !r.HasFinished)
                .Concat(finished.Where(r => r.State != JobRunState.Skipped).Take(most))
                .Concat(finished.Where(r => r.State == JobRunState.Skipped).Take(most))
                .Concat(finished.Where(r => r.State == JobRunState.Succeeded).Take(1))
                .Concat(finished.Where(r => r.ScheduledFor is not null).Take(1))
                .Select(r => r.Number),
        ];
    }
}
