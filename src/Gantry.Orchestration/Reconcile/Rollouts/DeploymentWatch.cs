using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Reconcile.Rollouts;

/// <summary>Keeps a deployment whose new versions serve from succeeding while a failure could undo it (decision 0101). Pure.</summary>
internal static class DeploymentWatch
{
    /// <summary>Whether the deployment waits for the end of this service's update.</summary>
    public static bool Covers(ReconcileContext context, Deployment deployment, Service service) =>
        !context.IsPlan
        && ChangesVersions(deployment)
        && HasTasks(service)
        && ((CanBeUndone(service) && !OnlyKeepsOldTasks(context, service)) || IsUnproven(context, deployment, service));

    public static bool ChangesVersions(Deployment deployment) =>
        deployment.Kind is not (DeploymentTrigger.Restart or DeploymentTrigger.Scale);

    /// <summary>
    /// Whether a deployment counts as a success when another takes over, so that a rollback returns to its version. An early
    /// change without new files still has that version, so the two share their result.
    /// </summary>
    public static bool IsSettled(Snapshot state, Deployment deployment) =>
        deployment.LiveAt is { } liveAt
        && !state
            .GetRevisions(deployment.Stack)
            .Any(revision =>
                revision.IsAmendment
                && revision.Number > deployment.ToRevision
                && revision.CreatedAt < liveAt + RolloutReconciler.MonitorPeriod
            );

    /// <summary>Whether a release adds the service, and is rolled back if that fails.</summary>
    /// <remarks>If the release changes nothing else, the service stays, so that its logs can be read.</remarks>
    public static bool IsAddedOnTrial(StackRelease release, Service service) =>
        release is { CanRollBack: true, Failure: null }
        && service is { FailureAction: UpdateFailureAction.Rollback, FileSpec.Mode.IsJob: false }
        && release.Services.GetValueOrDefault(service.Name) is { Previous: null }
        && release.Services.Values.Any(change => change.Previous is not null);

    /// <summary>Returns a run of an added service that had begun to serve, and has failed while it was watched.</summary>
    public static ServiceTask? FindCrash(ReconcileContext context, Service service) =>
        SlotTasks
            .GetCurrentTasks(context.Tx.State, service)
            .Select(task => task.HasFailedBefore ? task.PreviousRun ?? task : task)
            .Where(run => run.HasFailed && run.HasWorked && !(run.EndedAt - run.InServiceSince >= GetPeriod(service)))
            .FirstOrDefault(run => !new StartupFailureJudge(context, service, service.UpdatedAt).IsExcused(run));

    private static TimeSpan GetPeriod(Service service) =>
        service.UpdatePolicy.Monitor ?? RolloutReconciler.MonitorPeriod;

    // An added service has no update.
    private static bool IsUnproven(ReconcileContext context, Deployment deployment, Service service) =>
        DeploymentRelease.Find(context.Tx.State, deployment) is { } release
        && IsAddedOnTrial(release, service)
        && (
            FindCrash(context, service) is not null
            || SlotTasks
                .GetCurrentTasks(context.Tx.State, service)
                .Any(task => task.IsLive && !task.HasEnded && !HasServed(context, service, task))
        );

    private static bool HasServed(ReconcileContext context, Service service, ServiceTask task) =>
        task.InServiceSince is { } since && context.HasPassed(service.Id, service.Stack, since + GetPeriod(service));

    // They may be kept for hours, for which no pipeline and no later commit should wait.
    private static bool OnlyKeepsOldTasks(ReconcileContext context, Service service)
    {
        var host = service.Container.SidecarOf is { } name
            ? context.Tx.State.FindService(service.Stack, name)
            : service;
        return host is { Rollout.StepReachedAt: { } switchedAt }
            && host.Release.KeepOld > TimeSpan.Zero
            && context.HasPassed(service.Id, service.Stack, switchedAt + GetPeriod(service));
    }

    private static bool HasTasks(Service service) =>
        service.WantedReplicas > 0 || service is { Spec.Mode.IsGlobal: true, IsStopped: false, IsRemoved: false };

    // A rollback is final, unless its older image may be unable to read the data.
    private static bool CanBeUndone(Service service) =>
        service is { Rollout: not null, FailureAction: not UpdateFailureAction.Continue }
        && (!service.IsRollingBack || service.Rollback is { IsRequested: true, Upgrade: not null });
}
