using Gantry.Manager.State;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Reconcile;

/// <summary>Lets the tasks that share the volume of a writable relative mount change to new project files together.</summary>
internal static class ProjectVolumeReconciler
{
    /// <summary>Stops the tasks that a task of this service waits for. Their slots are filled again. Jobs may finish.</summary>
    public static void Apply(ReconcileContext context, Service service)
    {
        if (!service.FileSpec.Container.Mounts.Any(IsProjectVolume))
            return;

        var state = context.Tx.State;
        var awaited =
            from task in state.GetTasks(service.Id)
            where task.IsLive
            from id in task.Observed.AwaitedTasks ?? []
            let other = state.Find(id)
            where other is { IsLive: true, Run: null } && (other.Stack, other.NodeId) == (task.Stack, task.NodeId)
            select other;
        foreach (var task in awaited.Distinct().ToList().TakeWhile(_ => !context.Tx.IsFull))
            context.Stop(task);
    }

    /// <summary>
    /// Gives each such volume the files of the service that was deployed or rolled back last. With those of their own
    /// revisions, two tasks would stop each other for ever.
    /// </summary>
    public static ContainerSpec WithNewestTrees(Snapshot state, string stack, ContainerSpec container) =>
        container.Mounts.Any(IsProjectVolume)
            ? container with
            {
                Mounts =
                [
                    .. container.Mounts.Select(mount =>
                        IsProjectVolume(mount)
                            ? mount with
                            {
                                Tree = FindNewestTree(state, stack, mount.Source),
                            }
                            : mount
                    ),
                ],
            }
            : container;

    private static bool IsProjectVolume(Mount mount) => mount is { Type: MountType.Volume, ProjectPath: not null };

    // The job that has failed a release keeps its new spec.
    private static string? FindNewestTree(Snapshot state, string stack, string? volume) =>
        (
            from service in state.GetServices(stack)
            where service is { IsRemoved: false, OneOffOf: null }
            orderby service.FileSpec.Mode.IsJob
                && state.FindStack(stack)?.Release?.Failure is not null, service.UpdatedAt descending
            from mount in service.FileSpec.Container.Mounts
            where mount.Source == volume
            select mount.Tree
        ).FirstOrDefault();
}
