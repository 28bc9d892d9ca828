using Gantry.Manager.State;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>Decides whether the ingress lets a request wait while no task accepts it. Pure. See decision 0099.</summary>
internal static class ExpectedTaskRules
{
    /// <remarks>It also holds while all is well, so that an ingress knows it before a task stops or crashes.</remarks>
    public static bool ExpectsTask(Snapshot state, Service service)
    {
        if (service.WantedReplicas == 0 || service.Spec.Mode.IsJob)
            return false;
        var tasks = state.GetTasks(service.Id).ToList();
        return tasks.Exists(task => task.HasWorked) && tasks.Exists(task => MayServeSoon(state, service, task));
    }

    private static bool MayServeSoon(Snapshot state, Service service, ServiceTask task)
    {
        var isOnSilentNode = task.NodeId is not null && !ServingTaskSelector.IsConfirmed(state, task);
        if (!task.IsLive || task.Observed.IsUnschedulable || isOnSilentNode)
            return false;
        if (task.IsInService)
            return !task.Observed.IsPortClosed || service.Rollout is not null || task.RestartsInARow == 1;
        return service.Rollout is not null
            || (
                !service.IsHalted
                && !IsBackingOff(task)
                && task.Observed is not { Health: TaskHealth.Unhealthy, HasExited: false }
            );
    }

    // An exit counts as a restart only when that has happened.
    private static bool IsBackingOff(ServiceTask task) => task.RestartsInARow + (task.Observed.HasExited ? 1 : 0) > 1;
}
