using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Queries;
using Gantry.Orchestration.Reconcile.Restarts;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Stacks;

/// <summary>
/// Follows the release of a stack: rolls the stack back when one of its services was rolled back, or a migration, a
/// new route or an added service has failed. Deletes the record when every service has proved itself. Idempotent.
/// </summary>
internal static class ReleaseReconciler
{
    /// <summary>Begins or continues the rollback of the stack, if its release has failed.</summary>
    public static void Apply(ReconcileContext context, string name)
    {
        if (
            context.Tx.State.FindStack(name) is not { IsRemoved: false, Release: { } release } stack
            || stack.AppliedRevision != stack.Revision
        )
        {
            return;
        }

        if (release.Failure is not null)
            StackRollback.Continue(context, stack, release);
        else if (release.CanRollBack && FindFailure(context, stack, release) is { } failure)
            StackRollback.Begin(context, stack, release, failure);
    }

    /// <summary>
    /// Deletes the record of a release that can no longer fail. Follows <see cref="Apply"/> in the same round.
    /// </summary>
    public static void EndIfProven(Transaction tx, string name)
    {
        if (
            tx.State.FindStack(name) is { IsRemoved: false, Release: { Failure: null } release } stack
            && stack.AppliedRevision == stack.Revision
            && HasEnded(tx.State, stack, release)
        )
        {
            tx.Put(stack with { Release = null });
        }
    }

    private static ReleaseFailure? FindFailure(ReconcileContext context, Stack stack, StackRelease release)
    {
        var state = context.Tx.State;
        var services = state
            .GetServices(stack.Name)
            .Where(s =>
                !s.IsRemoved && !release.Independent.Contains(s.Name) && !release.AlreadyFailing.Contains(s.Name)
            )
            .ToList();
        var awaited = OneTimeJobs.FindAwaited(services.Select(s => s.FileSpec));

        // A failed migration comes first: it is the reason why the services that wait for it are rolled back.
        var migrations = services
            .Where(s => !s.IsStopped && (awaited.Contains(s.Name) || PreDeployJob.Matches(s.FileSpec)))
            .Select(s => (Service: s, Reason: FindJobFailure(context, s)));
        var rolledBack = services.Select(s =>
            (Service: s, Reason: s.Rollback is { IsRequested: false } own ? own.Reason : null)
        );
        return migrations
            .Concat(rolledBack)
            .Concat(FindAddedFailures(context, stack, release, services))
            .Concat(FindRouteFailures(context, release, services))
            .Where(failed => failed.Reason is not null && !WasChangedByHand(state, failed.Service, release))
            .Select(failed => new ReleaseFailure(failed.Service.Name, failed.Reason!))
            .FirstOrDefault();
    }

    private static IEnumerable<(Service Service, string? Reason)> FindAddedFailures(
        ReconcileContext context,
        Stack stack,
        StackRelease release,
        List<Service> services
    ) =>
        from deployment in context.Tx.State.GetDeployments(stack.Name)
        where
            deployment is { Service: null, State: DeploymentState.Running } && deployment.ToRevision == release.Revision
        from service in services
        where DeploymentWatch.IsAddedOnTrial(release, service)
        select (service, FindStartFailure(context, service, deployment));

    // A change of routes alone begins no update that could fail.
    private static IEnumerable<(Service Service, string? Reason)> FindRouteFailures(
        ReconcileContext context,
        StackRelease release,
        List<Service> services
    ) =>
        from service in services
        where service is { RouteChange: not null, FailureAction: UpdateFailureAction.Rollback }
        where
            release.Services.ContainsKey(service.Name)
            && release.Services.Values.Any(change => change.Previous is not null)
        select (service, NewRouteCheck.FindFailure(context, service)?.Reason);

    private static string? FindStartFailure(ReconcileContext context, Service service, Deployment deployment)
    {
        var tasks = SlotTasks.GetCurrentTasks(context.Tx.State, service).ToList();
        var failed = DeploymentFailures.Find(context, service, deployment, tasks).ExceedsLimit(tasks)
            ? DeploymentFailures.FindCause(tasks)
            : DeploymentWatch.FindCrash(context, service)
                ?? RestartDecision.FindFinalFailure(context.Tx.State, service, context.Now);
        return failed is null ? null : context.DescribeFailure(failed);
    }

    private static string? FindJobFailure(ReconcileContext context, Service job)
    {
        var state = context.Tx.State;
        if (!job.Spec.Mode.IsJob)
            return RestartDecision.FindFinalFailure(state, job, context.Now) is { } task
                ? context.DescribeFailure(task)
                : null;
        return job.Spec.Cron is null && JobRunQueries.FindFinalFailure(state, job) is { } run
            ? run.Reason ?? $"{run.Name} failed."
            : null;
    }

    // A failure after 'service update' belongs to that update, not to the earlier deploy.
    private static bool WasChangedByHand(Snapshot state, Service service, StackRelease release) =>
        state
            .GetDeployments(service.Stack)
            .Any(d =>
                d.Service == service.Name && DeploymentWatch.ChangesVersions(d) && d.CreatedAt > release.StartedAt
            );

    private static bool HasEnded(Snapshot state, Stack stack, StackRelease release) =>
        !state.GetDeployments(stack.Name).Any(d => d is { Service: null, State: DeploymentState.Running })
        && state
            .GetServices(stack.Name)
            .All(service =>
                !release.Services.ContainsKey(service.Name)
                || (service is { Rollout: null, IsHalted: false } && ReleaseHold.FindJob(state, service) is null)
            );
}
