using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>
/// Creates the run of a schedule when it is due. Each run stores the time in the schedule that it belongs to, and only
/// later times are due, so each scheduled time has at most one run even if the server fails.
/// </summary>
internal static class CronRunReconciler
{
    /// <summary>A run that starts later than this was missed. A restart of the server takes less.</summary>
    private static readonly TimeSpan StartTolerance = TimeSpan.FromMinutes(1);

    /// <summary>
    /// If a stored time is further ahead than this, the clock was badly wrong and the schedule starts anew.
    /// </summary>
    private static readonly TimeSpan MaxClockLead = TimeSpan.FromHours(1);

    /// <summary>Runs that never finish must not fill the store.</summary>
    private const int MaxUnfinished = 100;

    public static void Apply(ReconcileContext context, Service service, CronPolicy cron)
    {
        // Plans do not simulate time. The schedule can be missing if this machine lacks a time zone that the machine
        // which accepted the file had.
        if (context.IsPlan || CronSchedule.FromPolicy(cron) is not { } schedule)
            return;
        if (service.IgnoresSchedule())
        {
            Restart(context, service, null);
            return;
        }

        var delay = JobRunQueries.GetJitter(service, cron);
        var until = context.WallTime - delay;
        var handled = GetLastHandledTime(context, service, cron);
        if (handled is null || handled > context.WallTime + MaxClockLead)
            Restart(
                context,
                service,
                new ObservedCronSchedule(
                    cron.Schedule,
                    cron.TimeZone,
                    context.WallTime,
                    context.Tx.State.GetRuns(service.Id).LastOrDefault()?.Number ?? 0
                )
            );
        else if (schedule.GetLastOccurrence(handled.Value, until) is { } due)
            CreateScheduledRun(context, service, cron, due, isLate: until - due > StartTolerance);

        // The next run is never earlier than the start of the schedule.
        if (
            schedule.GetNextOccurrence(
                handled > until ? handled.Value
                : handled is null ? context.WallTime
                : until
            ) is
            { } next
        )
            context.Schedule.Schedule(service.Id, next + delay + context.ClockLead);
    }

    /// <returns>The last time that needs no run any more; null when the schedule is new.</returns>
    private static DateTimeOffset? GetLastHandledTime(ReconcileContext context, Service service, CronPolicy cron)
    {
        if (service.CronStart is not { } start || start.Schedule != cron.Schedule || start.TimeZone != cron.TimeZone)
            return null;
        var newest = context
            .Tx.State.GetRuns(service.Id)
            .LastOrDefault(r => r.ScheduledFor is not null && r.Number > start.AfterRun)
            ?.ScheduledFor;
        return newest > start.At ? newest : start.At;
    }

    private static void Restart(ReconcileContext context, Service service, ObservedCronSchedule? start)
    {
        if (service.CronStart != start)
            context.Tx.Put(service with { CronStart = start });
    }

    private static void CreateScheduledRun(
        ReconcileContext context,
        Service service,
        CronPolicy cron,
        DateTimeOffset due,
        bool isLate
    )
    {
        var run = JobReconciler.Create(context, service, JobTrigger.Cron, due);
        if (isLate && cron.Missed == CronMissedRunPolicy.Skip)
        {
            JobReconciler.Finish(
                context,
                run,
                JobRunState.Skipped,
                "No server was running at the scheduled time, or the clock was changed."
            );
            return;
        }

        var waiting = MergeWaitingRuns(context, run);
        var earlier = context.Tx.State.GetRuns(service.Id).Where(r => !r.HasFinished && r.Number < run.Number).ToList();
        if (waiting != run.Number)
            JobReconciler.Finish(context, run, JobRunState.Skipped, $"Run {waiting} had not started.");
        else if (cron.Overlap == CronOverlapPolicy.Forbid && earlier.Count > 0)
            JobReconciler.Finish(context, run, JobRunState.Skipped, $"Run {earlier[0].Number} had not finished.");
        else if (earlier.Count >= MaxUnfinished)
            JobReconciler.Finish(context, run, JobRunState.Skipped, $"{earlier.Count} earlier runs have not finished.");
        else if (cron.Overlap == CronOverlapPolicy.Replace)
            earlier.ForEach(old =>
                JobReconciler.Finish(context, old, JobRunState.Cancelled, $"Replaced by run {run.Number}.")
            );
    }

    /// <summary>
    /// Leaves one of the scheduled runs that wait, because all would start at the same moment. That is the oldest, so that
    /// a long pull goes on, unless a deploy has changed the job since.
    /// </summary>
    /// <returns>The number of the run that is left.</returns>
    private static int MergeWaitingRuns(ReconcileContext context, JobRun due)
    {
        var state = context.Tx.State;
        var waiting = state
            .GetRuns(due.ServiceId)
            .Where(run =>
                run.Number < due.Number && run.Trigger == JobTrigger.Cron && JobRunQueries.IsWaiting(state, run)
            )
            .ToList();
        var kept = waiting.Find(run => run.Revision == due.Revision) ?? due;
        foreach (var run in waiting.Where(run => run != kept).TakeWhile(_ => !context.Tx.IsFull))
            JobReconciler.Finish(
                context,
                run,
                JobRunState.Cancelled,
                $"It had not started, and run {kept.Number} does its work."
            );
        return kept.Number;
    }
}
