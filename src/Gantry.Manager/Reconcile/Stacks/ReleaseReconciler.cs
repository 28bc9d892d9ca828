using Gantry.Manager.Reconcile.Restarts;
using Gantry.Manager.State;
using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Reconcile.Stacks;

/// <summary>
/// Follows the release of a stack: rolls the stack back when one of its services was rolled back or a migration has
/// failed, and deletes the record when every service has proved itself. Idempotent.
/// </summary>
internal static class ReleaseReconciler
{
    /// <summary>Begins or continues the rollback of the stack, if its release has failed.</summary>
    public static void Apply(ReconcileContext context, string name)
    {
        if (context.Tx.State.FindStack(name) is not { IsRemoved: false, Release: { } release } stack
            || stack.AppliedRevision != stack.Revision)
        {
            return;
        }

        if (release.Failure is not null)
            StackRollback.Continue(context, stack, release);
        else if (release.CanRollBack && FindFailure(context, stack, release) is { } failure)
            StackRollback.Begin(context, stack, release, failure);
    }

    /// <summary>Deletes the record of a release that can no longer fail. Follows <see cref="Apply"/> in the same round.</summary>
    public static void EndIfProven(Transaction tx, string name)
    {
        if (tx.State.FindStack(name) is { IsRemoved: false, Release: { Failure: null } release } stack
            && stack.AppliedRevision == stack.Revision && HasEnded(tx.State, stack, release))
        {
            tx.Put(stack with { Release = null });
        }
    }

    private static ReleaseFailure? FindFailure(ReconcileContext context, Stack stack, StackRelease release)
    {
        var state = context.Tx.State;
        var services = state.ServicesOf(stack.Name)
            .Where(s => !s.IsRemoved && !release.Independent.Contains(s.Name) && !release.AlreadyFailing.Contains(s.Name))
            .ToList();
        var awaited = OneTimeJobs.FindAwaited(services.Select(s => s.FileSpec));

        // A failed migration comes first: it is the reason why the services that wait for it are rolled back.
        var migrations = services.Where(s => !s.IsStopped && (awaited.Contains(s.Name) || PreDeployJob.Matches(s.FileSpec)))
            .Select(s => (Service: s, Reason: FindJobFailure(context, s)));
        var rolledBack = services.Select(s => (Service: s, Reason: s.Rollback is { IsRequested: false } own ? own.Reason : null));
        return migrations.Concat(rolledBack)
            .Where(failed => failed.Reason is not null && !WasChangedByHand(state, failed.Service, release))
            .Select(failed => new ReleaseFailure(failed.Service.Name, failed.Reason!))
            .FirstOrDefault();
    }

    private static string? FindJobFailure(ReconcileContext context, Service job)
    {
        var state = context.Tx.State;
        if (!job.Spec.Mode.IsJob)
            return RestartDecision.GivenUp(state, job, context.Now) is { } task ? context.FailureOf(task) : null;
        return job.Spec.Cron is null && JobRunQueries.FindFinalFailure(state, job) is { } run ? run.Reason ?? $"{run.Name} failed." : null;
    }

    // What fails after 'service update' is that update, not the deploy before it.
    private static bool WasChangedByHand(Snapshot state, Service service, StackRelease release) =>
        state.DeploymentsOf(service.Stack).Any(d =>
            d.Service == service.Name && d.Kind != DeploymentTrigger.Scale && d.CreatedAt > release.StartedAt);

    private static bool HasEnded(Snapshot state, Stack stack, StackRelease release) =>
        !state.DeploymentsOf(stack.Name).Any(d => d is { Service: null, State: DeploymentState.Running })
        && state.ServicesOf(stack.Name).All(service => !release.Services.ContainsKey(service.Name)
            || (service is { Rollout: null, IsHalted: false } && ReleaseHold.FindJob(state, service) is null));
}
