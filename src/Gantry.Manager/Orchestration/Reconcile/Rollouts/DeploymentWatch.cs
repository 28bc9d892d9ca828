using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Reconcile.Rollouts;

/// <summary>Keeps a deployment whose new versions serve from succeeding while a failure could undo it (decision 0101). Pure.</summary>
internal static class DeploymentWatch
{
    /// <summary>Whether the deployment waits for the end of this service's update.</summary>
    public static bool Covers(ReconcileContext context, Deployment deployment, Service service) =>
        !context.IsPlan
        && ChangesVersions(deployment)
        && HasTasks(service)
        && (CanBeUndone(service) || IsUnproven(context, deployment, service));

    public static bool ChangesVersions(Deployment deployment) =>
        deployment.Kind is not (DeploymentTrigger.Restart or DeploymentTrigger.Scale);

    /// <summary>
    /// Lets a deployment succeed that a new revision would supersede, if only the old tasks of a blue-green release prolong
    /// its watch. Its version has served long enough to be returned to.
    /// </summary>
    public static void EndIfProven(ReconcileContext context, string stack)
    {
        var state = context.Tx.State;
        if (state.GetDeployments(stack).LastOrDefault(d => d.Service is null && d.IsWatched()) is not { } deployment)
            return;
        var updating = state.GetServices(stack).Where(service => service.Rollout is not null).ToList();
        if (
            updating.Count > 0
            && updating.TrueForAll(service =>
                service.Release.KeepOld > TimeSpan.Zero && deployment.LiveAt + GetPeriod(service) <= context.Now
            )
        )
            DeploymentProgressRecorder.Finish(context, deployment, DeploymentState.Succeeded, reason: null);
    }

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

    private static bool HasTasks(Service service) =>
        service.WantedReplicas > 0 || service is { Spec.Mode.IsGlobal: true, IsStopped: false, IsRemoved: false };

    // A rollback is final, unless its older image may be unable to read the data.
    private static bool CanBeUndone(Service service) =>
        service is { Rollout: not null, FailureAction: not UpdateFailureAction.Continue }
        && (!service.IsRollingBack || service.Rollback is { IsRequested: true, Upgrade: not null });
}
