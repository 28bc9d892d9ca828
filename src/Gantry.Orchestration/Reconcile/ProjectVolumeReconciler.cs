using Gantry.Model.Services;

namespace Gantry.Orchestration.Reconcile;

/// <summary>Lets the tasks that share the volume of a writable relative mount change to new project files together.</summary>
internal static class ProjectVolumeReconciler
{
    /// <summary>Stops the tasks that a task of this service waits for. Their slots are filled again. Jobs finish first.</summary>
    public static void Apply(ReconcileContext context, Service service)
    {
        if (!service.FileSpec.Container.Mounts.Any(mount => mount.IsProjectVolume()))
            return;

        var state = context.Tx.State;
        var awaited =
            from task in state.GetTasks(service.Id)
            where
                task.IsLive
                && !(task.Observed.AwaitedTasks ?? []).Any(other =>
                    state.Find(other) is { IsLive: true, Run: not null }
                )
            from id in task.Observed.AwaitedTasks ?? []
            let other = state.Find(id)
            where other is { IsLive: true, Run: null } && (other.Stack, other.NodeId) == (task.Stack, task.NodeId)
            select other;
        foreach (var task in awaited.Distinct().ToList().TakeWhile(_ => !context.Tx.IsFull))
            context.Stop(task);
    }
}
