using Gantry.Model.Deployments;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Reconcile.Rollouts;

/// <summary>Keeps a deployment whose new versions serve from succeeding while a failure could undo it (decision 0101). Pure.</summary>
internal static class DeploymentWatch
{
    /// <summary>Whether the deployment waits for the end of this service's update.</summary>
    public static bool Covers(ReconcileContext context, Deployment deployment, Service service) =>
        !context.IsPlan && ChangesVersions(deployment) && HasTasks(service) && CanBeUndone(service);

    private static bool ChangesVersions(Deployment deployment) =>
        deployment.Kind is not (DeploymentTrigger.Restart or DeploymentTrigger.Scale);

    private static bool HasTasks(Service service) =>
        service.WantedReplicas > 0 || service is { Spec.Mode.IsGlobal: true, IsStopped: false, IsRemoved: false };

    // A rollback is final, unless its older image may be unable to read the data.
    private static bool CanBeUndone(Service service) =>
        service is { Rollout: not null, FailureAction: not UpdateFailureAction.Continue }
        && (!service.IsRollingBack || service.Rollback is { IsRequested: true, Upgrade: not null });
}
