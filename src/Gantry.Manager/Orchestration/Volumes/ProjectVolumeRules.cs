using Gantry.Manager.State;
using Gantry.Model.Services;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Which project files the volume of a writable relative mount should have. Pure.</summary>
internal static class ProjectVolumeRules
{
    /// <summary>
    /// Gives each such volume the files of the service that was deployed or rolled back last. With those of their own
    /// revisions, two tasks would stop each other for ever.
    /// </summary>
    public static ContainerSpec WithNewestTrees(Snapshot state, string stack, ContainerSpec container) =>
        container.Mounts.Any(mount => mount.IsProjectVolume())
            ? container with
            {
                Mounts =
                [
                    .. container.Mounts.Select(mount =>
                        mount.IsProjectVolume()
                            ? mount with
                            {
                                Tree = FindNewestTree(state, stack, mount.Source),
                            }
                            : mount
                    ),
                ],
            }
            : container;

    /// <summary>Keeps the volumes that may have data, where the target of a rollback mounts the project's files instead.</summary>
    public static ServiceSpec KeepData(
        Snapshot state,
        string stack,
        ServiceSpec target,
        IReadOnlyCollection<string> volumesWithData
    )
    {
        var kept = state
            .GetServices(stack)
            .SelectMany(service => service.Container.Mounts)
            .Where(mount => volumesWithData.Contains(mount.Source))
            .ToList();
        return target with
        {
            Container = target.Container with
            {
                Mounts =
                [
                    .. target.Container.Mounts.Select(mount =>
                        mount.Type == MountType.Project
                        && kept.Find(other => other.ProjectPath == mount.ProjectPath) is { } volume
                            ? volume with
                            {
                                Target = mount.Target,
                                ReadOnly = true,
                            }
                            : mount
                    ),
                ],
            },
        };
    }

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
