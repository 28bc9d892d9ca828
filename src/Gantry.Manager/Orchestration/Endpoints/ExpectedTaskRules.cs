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
        if (!tasks.Exists(task => task.HasWorked))
            return false;

        // An update has no live task between the failure of the new one and its rollback.
        var live = tasks.FindAll(task => task.IsLive);
        return service.Rollout is null
            ? live.Exists(task => CanRun(state, task) && MayServeSoon(service, task))
            : live is [] || live.Exists(task => CanRun(state, task));
    }

    private static bool CanRun(Snapshot state, ServiceTask task) =>
        !task.Observed.IsUnschedulable && (task.NodeId is null || ServingTaskSelector.IsConfirmed(state, task));

    private static bool MayServeSoon(Service service, ServiceTask task)
    {
        if (task.IsInService)
            return !task.Observed.IsPortClosed || task.RestartsInARow == 1;
        return !service.IsHalted
            && !IsBackingOff(task)
            && task.Observed is not { Health: TaskHealth.Unhealthy, HasExited: false };
    }

    // An exit counts as a restart only when that has happened.
    private static bool IsBackingOff(ServiceTask task) => task.RestartsInARow + (task.Observed.HasExited ? 1 : 0) > 1;
}
