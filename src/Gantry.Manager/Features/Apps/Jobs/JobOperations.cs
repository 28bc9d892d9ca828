using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Apps.Jobs;

/// <summary>User operations on deployed jobs and schedules. All are idempotent, except for starting a run.</summary>
internal sealed class JobOperations(StateStore store, IdGenerator ids, TimeProvider time)
{
    /// <summary>Starts another run of a job, with its current revision.</summary>
    public ValueTask<JobRun> RunAsync(
        ServiceId id,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx => Run(new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids), id, condition),
            call.IsDryRun,
            ct
        );

    /// <summary>Cancels one run, or all that have not finished.</summary>
    /// <param name="number">The run to cancel, or null for all runs.</param>
    public ValueTask<Service> CancelAsync(
        ServiceId id,
        int? number,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx => Cancel(new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids), id, number, condition),
            call.IsDryRun,
            ct
        );

    /// <summary>Suspends the schedule of a service, or resumes it.</summary>
    public ValueTask<Service> SuspendAsync(
        ServiceId id,
        bool suspend,
        ServiceEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) =>
        store.UpdateAsync(
            tx => Suspend(new ChangeContext(tx, call.Actor, time.GetUtcNow(), ids), id, suspend, condition),
            call.IsDryRun,
            ct
        );

    /// <param name="number">Selects one run; null selects all.</param>
    public static List<JobRun> ListUnfinished(Snapshot state, ServiceId id, int? number) =>
        [.. state.GetRuns(id).Where(run => !run.HasFinished && (number is null || run.Number == number))];

    internal static JobRun Run(ChangeContext context, ServiceId id, ServiceEtagPrecondition condition)
    {
        var service = ResolveJob(context, id, condition);
        if (service.IsStopped)
            throw ApiProblemFactory
                .CreateRefused($"Service '{service.FullName}' is stopped.")
                .WithNextStep(NextSteps.StartStack(service.Stack, isPreparation: true));
        if (service.WantedReplicas == 0)
            throw ApiProblemFactory
                .CreateRefused($"Service '{service.FullName}' has 0 completions: there is nothing to run.")
                .WithNextStep(DataNextSteps.ScaleJob(service.FullName));

        var run = JobRunQueries.CreateNextRun(context.Tx.State, service, JobTrigger.Manual, context.Now) with
        {
            CreatedBy = context.Actor.Name,
        };
        context.Tx.Put(run);
        context.RecordEvent(
            EventType.JobRequested,
            $"{context.Actor} requested {run.Name}.",
            service.Stack,
            service.Name
        );
        return run;
    }

    internal static Service Cancel(ChangeContext context, ServiceId id, int? number, ServiceEtagPrecondition condition)
    {
        var service = ResolveJob(context, id, condition);
        var runs = ListUnfinished(context.Tx.State, id, number);
        if (runs.Count == 0)
        {
            throw ApiProblemFactory.CreateRefused(
                number is null
                    ? $"No run of '{service.FullName}' is in progress."
                    : $"Run {number} of '{service.FullName}' is not in progress."
            );
        }

        foreach (var run in runs)
        {
            context.Tx.Put(
                run with
                {
                    State = JobRunState.Cancelled,
                    Reason = $"Cancelled by {context.Actor}.",
                    FinishedAt = context.Now,
                }
            );
            context.RecordEvent(
                EventType.FromFinalState(JobRunState.Cancelled),
                $"{context.Actor} cancelled {run.Name}.",
                service.Stack,
                service.Name
            );
        }

        return service;
    }

    internal static Service Suspend(
        ChangeContext context,
        ServiceId id,
        bool suspend,
        ServiceEtagPrecondition condition
    )
    {
        var service = ResolveJob(context, id, condition);
        if (service.Spec.Cron is null)
            throw ApiProblemFactory.CreateRefused(
                $"Service '{service.FullName}' has no schedule. Add x-gantry.cron to the service in the compose file."
            );
        if (!suspend && service.Spec.Cron.IsManual)
            throw ApiProblemFactory.CreateRefused(
                $"Service '{service.FullName}' is in a preview, which does not follow the schedules of production. Set its x-gantry.cron.schedule in {StackPreview.FileName}, or start the job by hand."
            );
        if (service.IsCronSuspended == suspend)
            return service;
        var next = service with { IsCronSuspended = suspend };
        context.Tx.Put(next);
        context.RecordEvent(
            suspend ? EventType.CronSuspended : EventType.CronResumed,
            $"{context.Actor} {(suspend ? "suspended" : "resumed")} the schedule of {service.FullName}.",
            service.Stack,
            service.Name
        );
        return next;
    }

    private static Service ResolveJob(ChangeContext context, ServiceId id, ServiceEtagPrecondition condition)
    {
        var state = context.Tx.State;
        if (state.Find(id) is not { IsRemoved: false } service)
            throw ApiProblemFactory.CreateNotFound(
                $"Service '{state.Find(id)?.FullName ?? id.ToString()}' was removed."
            );
        if (condition.Check(state, service) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        return service.Spec.Mode.IsJob
            ? service
            : throw ApiProblemFactory.CreateRefused(
                $"Service '{service.FullName}' is not a job. Set deploy.mode to replicated-job in the compose file, or restart the service with 'gantry service restart {service.FullName}'."
            );
    }
}
