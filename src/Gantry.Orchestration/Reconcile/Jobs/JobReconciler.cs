using Gantry.Model.Events;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Queries;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>
/// Reconciles the runs of a job: a deploy of a new revision and the schedule create them, and each is carried out until
/// it has finished. Idempotent.
/// </summary>
internal static class JobReconciler
{
    /// <summary>How long a finished one-off job is kept, so that its output can be read.</summary>
    private static readonly TimeSpan OneOffRetention = TimeSpan.FromHours(1);

    public static void Apply(ReconcileContext context, Service service)
    {
        if (service.IsStopped || service.IsRemoved)
            CancelAll(context, service);
        else
            CreateDue(context, service);

        var unfinished = context.Tx.State.GetRuns(service.Id).Where(r => !r.HasFinished).ToList();
        var waitsFor =
            unfinished.Count > 0 ? ServiceStartPrerequisiteCheck.GetWaitReason(context.Tx.State, service) : null;
        foreach (var run in unfinished.TakeWhile(_ => !context.Tx.IsFull))
            JobRunReconciler.Apply(context, service, run, waitsFor);
        StopLeftOvers(context, service);
        JobHistoryPruner.Apply(context, service);
    }

    /// <summary>
    /// Creates a run. Its number is the next one in the store, so that a repeated transaction creates the same run
    /// again.
    /// </summary>
    public static JobRun Create(
        ReconcileContext context,
        Service service,
        JobTrigger trigger,
        DateTimeOffset? scheduledFor = null
    )
    {
        var run = JobRunQueries.CreateNextRun(context.Tx.State, service, trigger, context.Now) with
        {
            ScheduledFor = scheduledFor,
        };
        context.Tx.Put(run);
        return run;
    }

    public static void Finish(ReconcileContext context, JobRun run, JobRunState state, string? reason)
    {
        context.Tx.Put(run with { State = state, Reason = reason, FinishedAt = context.Now });
        var word = state.ToString().ToLowerInvariant();
        context.Tx.AddEvent(
            new ClusterEvent(
                context.Now,
                EventType.FromFinalState(state),
                $"{run.Name} {word}{(reason is null ? "." : $": {reason}")}"
            )
            {
                Stack = run.Stack,
                Service = run.Service,
            }
        );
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
        foreach (
            var run in tx
                .State.GetRuns(service.Id)
                .Where(r => r is { HasFinished: false, StartedAt: null } && r.Revision != service.Revision)
                .ToList()
        )
            tx.Put(run with { Revision = service.Revision });
        if (service.Spec.Cron is { } cron)
            CronRunReconciler.Apply(context, service, cron);
        else if (
            service.WantedReplicas > 0
            && JobRunQueries.GetCurrentRuns(tx.State, service).All(run => JobRunQueries.IsToBeRepeated(service, run))
        )
            Create(context, service, JobTrigger.Deploy);
    }

    private static void RemoveWhenRead(ReconcileContext context, Service oneOff)
    {
        // The last builds of a stack stay, regardless of their age.
        if (
            ClusterBuild.IsJob(oneOff)
            || JobRunQueries.FindLatestRun(context.Tx.State, oneOff)?.FinishedAt + OneOffRetention is not { } due
        )
            return;
        if (due <= context.Now)
            context.Tx.Put(oneOff with { IsRemoved = true });
        else
            context.Schedule.Schedule(oneOff.Id, due);
    }

    private static void CancelAll(ReconcileContext context, Service service)
    {
        foreach (
            var run in context
                .Tx.State.GetRuns(service.Id)
                .Where(r => !r.HasFinished)
                .ToList()
                .TakeWhile(_ => !context.Tx.IsFull)
        )
            Finish(
                context,
                run,
                JobRunState.Cancelled,
                service.IsRemoved ? "The service was removed." : "The stack was stopped."
            );

        // Runs that were due while the service was stopped are skipped.
        if (service.CronStart is not null)
            context.Tx.Put(service with { CronStart = null });
    }

    // This also stops tasks that were created before the service became a job.
    private static void StopLeftOvers(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        var unfinished = state.GetRuns(service.Id).Where(r => !r.HasFinished).Select(r => (int?)r.Number).ToHashSet();
        foreach (
            var task in state
                .GetTasks(service.Id)
                .Where(t => !t.HasEnded && !t.IsStopRequested && !unfinished.Contains(t.Run))
                .ToList()
                .TakeWhile(_ => !context.Tx.IsFull)
        )
            context.Stop(task);
    }
}
