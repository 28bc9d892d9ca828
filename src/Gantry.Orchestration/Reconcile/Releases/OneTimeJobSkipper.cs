using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Jobs;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Releases;

/// <summary>Keeps <see cref="OneTimeJobs"/> from running when a rollback restores them.</summary>
internal static class OneTimeJobSkipper
{
    /// <summary>Skips or runs the revision that <c>stack rollback</c> has just given the service.</summary>
    public static void Restore(ReconcileContext context, Service service, bool runs, bool isChanged)
    {
        if (runs)
            RunIfSkipped(context, service);
        else if (isChanged || IsOutstanding(context.Tx.State, service))
            Skip(context, service);
    }

    // After 'stack rollback --run-jobs' has failed, the job has the old revision already.
    private static bool IsOutstanding(Snapshot state, Service service) =>
        service.Spec.Mode.IsJob
            ? JobRunQueries.FindDecidingRun(state, service) is not { State: JobRunState.Running }
            : !SlotTasks
                .GetCurrentTasks(state, service)
                .Any(t => !t.IsStopRequested && (t.HasCompleted || t.State == TaskState.Running));

    /// <summary>Makes the service's current revision count as done without running it.</summary>
    public static void Skip(ReconcileContext context, Service service)
    {
        var tx = context.Tx;
        if (!service.Spec.Mode.IsJob)
        {
            tx.Put(service with { SkippedRevision = service.Revision });
            return;
        }

        if (JobRunQueries.IsDone(tx.State, service))
            return;

        // A queued run would get the restored revision. One that has started may finish: half a migration is worse.
        foreach (
            var queued in tx.State.GetRuns(service.Id).Where(r => r is { HasFinished: false, StartedAt: null }).ToList()
        )
            JobReconciler.Finish(context, queued, JobRunState.Cancelled, "The stack was rolled back.");
        var run = JobRunQueries.CreateNextRun(tx.State, service, JobTrigger.Rollback, context.Now);
        JobReconciler.Finish(context, run, JobRunState.Skipped, "A rollback does not run the job again.");
    }

    private static void RunIfSkipped(ReconcileContext context, Service service)
    {
        if (service.IsSkipped)
            context.Tx.Put(service with { SkippedRevision = null });
        else if (JobRunQueries.FindDecidingRun(context.Tx.State, service) is { Trigger: JobTrigger.Rollback })
            JobReconciler.Create(context, service, JobTrigger.Deploy);
    }
}
