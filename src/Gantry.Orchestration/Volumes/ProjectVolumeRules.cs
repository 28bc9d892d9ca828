using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Which project files the volume of a writable relative mount should have. Pure.</summary>
internal static class ProjectVolumeRules
{
    /// <summary>
    /// Gives each such volume its current files. With those of their own revisions, two
    /// tasks would stop each other for ever.
    /// </summary>
    public static ContainerSpec WithCurrentFiles(Snapshot state, string stack, ContainerSpec container) =>
        container.Mounts.Any(mount => mount.IsProjectVolume())
            ? container with
            {
                Mounts =
                [
                    .. container.Mounts.Select(mount =>
                        mount.IsProjectVolume() && FindCurrent(state, stack, mount.Source) is { } current
                            ? mount with
                            {
                                Tree = current.Tree,
                                Delivery = current.Delivery,
                            }
                            : mount
                    ),
                ],
            }
            : container;

    /// <summary>Returns the mounts of a version that see other files in their volume than those of another version.</summary>
    public static IEnumerable<Mount> FindChanged(ContainerSpec container, ContainerSpec other) =>
        container.Mounts.Where(mount =>
            mount.IsProjectVolume()
            && other.Mounts.Any(old =>
                (old.Source, old.Subpath) == (mount.Source, mount.Subpath)
                && old.Delivery?.Number != mount.Delivery?.Number
            )
        );

    /// <summary>Files do not change under a running job, so an update must not stop its old tasks before that has ended.</summary>
    /// <returns>Null if the update of the service need not wait.</returns>
    public static (Service Job, Mount Mount)? FindBlockingJob(Snapshot state, Service service)
    {
        if (!service.FileSpec.Container.Mounts.Any(mount => mount.IsProjectVolume()))
            return null;
        foreach (var old in state.GetTasks(service.Id).Where(task => task.IsLive && task.Revision != service.Revision))
        {
            var previous = state.FindRevision(service.Id, old.Revision)?.Container ?? service.Container;
            foreach (var mount in FindChanged(service.Container, previous))
            {
                var job = state
                    .GetServices(service.Stack)
                    .FirstOrDefault(other =>
                        SeesFiles(other, mount) && HasRunFromBefore(state, other, service.UpdatedAt)
                    );
                if (job is not null)
                    return (job, mount);
            }
        }

        return null;
    }

    private static bool SeesFiles(Service service, Mount mount) =>
        service.Container.Mounts.Any(own =>
            own.Source == mount.Source && ProjectFile.IsVisible(own.Subpath, mount.Subpath ?? "")
        );

    private static bool HasRunFromBefore(Snapshot state, Service job, DateTimeOffset time) =>
        state
            .GetTasks(job.Id)
            .Any(task => task is { IsLive: true, Run: not null, State: TaskState.Running } && task.CreatedAt < time);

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

    /// <summary>
    /// Returns the mount with the newest delivery that no service was rolled back from. The others have an older one if
    /// their part of the volume has not changed since.
    /// </summary>
    public static Mount? FindCurrent(Snapshot state, string stack, string? volume)
    {
        var services = state
            .GetServices(stack)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .Select(service => service.FileSpec)
            .ToList();
        var applied = state.FindStackRevision(stack, state.FindStack(stack)?.AppliedRevision ?? 0)?.Services ?? [];
        var left = (
            from service in services
            join deployed in applied on service.Name equals deployed.Name
            where GetMounts(service).Max(GetNumber) < GetMounts(deployed).Max(GetNumber)
            select GetMounts(deployed).Max(GetNumber)
        ).Min();
        return services
            .OrderBy(service => service.Mode.IsJob)
            .SelectMany(GetMounts)
            .Where(mount => !(GetNumber(mount) >= left))
            .MaxBy(GetNumber);

        IEnumerable<Mount> GetMounts(ServiceSpec service) =>
            service.Container.Mounts.Where(mount => mount.IsProjectVolume() && mount.Source == volume);

        // Nullable, so that a service without this mount has no maximum.
        static int? GetNumber(Mount mount) => mount.GetDeliveryNumber();
    }
}
