using Gantry.Model.Deployments;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>Decides whether the ingress lets a request wait while no task accepts it. Pure. See decision 0099.</summary>
internal static class ExpectedTaskRules
{
    /// <remarks>It also holds while all is well, so that an ingress knows it before a task stops or crashes.</remarks>
    public static bool ExpectsTask(Snapshot state, Service service)
    {
        if (service.WantedReplicas == 0 || service.Spec.Mode.IsJob)
            return false;
        var tasks = state.GetTasks(service.Id).ToList();
        var isSuccessor = TakesOverRoute(state, service);
        if (!isSuccessor && !tasks.Exists(task => task.HasWorked))
            return false;

        var live = tasks.FindAll(task => task.IsLive);
        if (service.Rollout is not null || isSuccessor)
            return live is [] || live.Exists(task => CanRun(state, task));

        // After a failed update, the next round creates the task of the restored version.
        var isRollbackDue =
            service is { IsRollingBack: true, IsHalted: false }
            && tasks.MaxBy(task => task.CreatedAt)!.Revision != service.Revision
            && live.TrueForAll(task => task.Revision != service.Revision);
        return isRollbackDue || live.Exists(task => CanRun(state, task) && MayServeSoon(service, task));
    }

    // As when a service is renamed, or that is rolled back.
    private static bool TakesOverRoute(Snapshot state, Service service) =>
        state.FindStack(service.Stack)?.Release is { } release
        && release
            .Services.Values.Where(change => change.IsRemoved)
            .SelectMany(change => change.Previous?.Ingress ?? [])
            .SelectMany(route => route.Claims)
            .Intersect(service.FileSpec.Ingress.SelectMany(route => route.Claims))
            .Any()
        && state.GetDeployments(service.Stack).Any(deployment => deployment.State == DeploymentState.Running);

    private static bool CanRun(Snapshot state, ServiceTask task) =>
        !task.Observed.IsUnschedulable && (task.NodeId is null || ServingTaskSelector.IsConfirmed(state, task));

    private static bool MayServeSoon(Service service, ServiceTask task)
    {
        if (task.IsInService)
            return !task.Observed.IsPortClosed || task.RestartsInARow == 1 || IsRestored(service, task);
        if (service.IsHalted || task.Observed is { Health: TaskHealth.Unhealthy, HasExited: false })
            return false;
        return !IsBackingOff(task) || IsRestored(service, task);
    }

    // The failures of the version that was rolled back say nothing about it.
    private static bool IsRestored(Service service, ServiceTask task) =>
        service.IsRollingBack
        && task.CreatedAt >= service.Rollback!.At
        && task is { NotBefore: null, Observed: { LocalRestarts: null, HasExited: false } };

    // An exit counts as a restart only when that has happened.
    private static bool IsBackingOff(ServiceTask task) => task.RestartsInARow + (task.Observed.HasExited ? 1 : 0) > 1;
}
