using Gantry.Model.Deployments;
using Gantry.Model.Jobs;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;

namespace Gantry.Orchestration.Reconcile.Jobs;

/// <summary>
/// Computes a deployment's progress for a job, which succeeds when a run of the new revision succeeds. Pure.
/// </summary>
internal static class JobDeploymentProgressCalculator
{
    public static ServiceDeploymentProgress Calculate(ReconcileContext context, Service service)
    {
        var state = context.Tx.State;
        if (service.IsStopped || service.WantedReplicas == 0)
            return new ServiceDeploymentProgress(
                service.Name,
                state.GetTasks(service.Id).All(t => t.IsOver) ? DeploymentState.Succeeded : DeploymentState.Running,
                0,
                0
            );

        // A schedule runs nothing at the deploy.
        if (service.Spec.Cron is not null)
            return new ServiceDeploymentProgress(service.Name, DeploymentState.Succeeded, 0, 0) { IsScheduled = true };

        var desired = service.Spec.Mode.IsGlobal ? context.NodesFor(service).Count : service.WantedReplicas;
        if (JobRunQueries.FindDecidingRun(state, service) is not { } run || JobRunQueries.IsToBeRepeated(service, run))
            return new ServiceDeploymentProgress(service.Name, DeploymentState.Running, desired, 0);
        if (run.Trigger == JobTrigger.Rollback)
            return new ServiceDeploymentProgress(service.Name, DeploymentState.Succeeded, 0, 0);
        return new ServiceDeploymentProgress(
            service.Name,
            ToDeploymentState(run),
            run.Wanted > 0 ? run.Wanted : desired,
            run.Succeeded
        )
        {
            Failures = run.Failed,
            Blocked = run.State == JobRunState.Succeeded ? null : run.Reason,
        };
    }

    private static DeploymentState ToDeploymentState(JobRun run) =>
        !run.HasFinished ? DeploymentState.Running
        : run.State == JobRunState.Succeeded ? DeploymentState.Succeeded
        : DeploymentState.Failed;
}
