using Gantry.Manager.Orchestration.Volumes;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Dangers;

/// <summary>Finds the services that a change separates from their data. Pure.</summary>
internal static class VolumeSwitchFinder
{
    public static IEnumerable<VolumeSwitch> Find(DeclaredStack before, DeclaredStack after) =>
        FindInDeployed(before, after).Concat(FindInAdded(before, after));

    private static IEnumerable<Service> GetAdded(DeclaredStack before, DeclaredStack after) =>
        after
            .Services.ExceptBy(before.Services.Select(service => service.Name), service => service.Name)
            .Where(service => !service.FileSpec.Mode.IsJob);

    // A service that was removed, alone or with its stack, has left its unnamed volumes.
    private static IEnumerable<VolumeSwitch> FindInAdded(DeclaredStack before, DeclaredStack after) =>
        from service in GetAdded(before, after)
        from mount in service.FileSpec.Container.Mounts
        where mount is { Type: MountType.Volume, Source: not null } && after.WouldCreate(mount.Source)
        let source = AnonymousVolume.GetNameTemplate(service.FullName, mount.Target)
        let volumes = after.FindExisting(source)
        where volumes.Count > 0
        select new VolumeSwitch(service.FullName, mount.Target, source, volumes, mount) { StartsEmpty = true };

    private static IEnumerable<VolumeSwitch> FindInDeployed(DeclaredStack before, DeclaredStack after) =>
        from service in before.Services
        from mount in DeclaredStack.GetVolumeMounts(service).Where(mount => !mount.ReadOnly)
        where !service.FileSpec.Mode.IsJob || (after.Find(service.Name) is not null && IsOnlyForJobs(before, mount))
        let next = after.Find(service.Name) ?? FindRenamed(GetAdded(before, after), service, mount)
        where next is not null
        let change = FindSwitch(after, service, mount, next with { ImageVolumePaths = service.ImageVolumePaths })
        where change is not null
        select change;

    // Otherwise the data belongs to the service that keeps running.
    private static bool IsOnlyForJobs(DeclaredStack stack, Mount mount) =>
        stack
            .Services.Where(service => !service.FileSpec.Mode.IsJob)
            .SelectMany(DeclaredStack.GetVolumeMounts)
            .All(other => !Overlaps(other.Source!, mount.Source!));

    // Compose files have no way to say that a service was renamed.
    private static Service? FindRenamed(IEnumerable<Service> added, Service removed, Mount mount) =>
        added
            .Where(service =>
                DatabaseImage.GetName(service.Container) == DatabaseImage.GetName(removed.Container)
                || (
                    DatabaseImage.Find(service.Container, mount.Target) is not null
                    && AnonymousVolume.FindMount(service.Container, mount.Target.TrimEnd('/')) is not null
                )
            )
            .MaxBy(service =>
                service
                    .Container.GetVolumeNames()
                    .Any(name =>
                        removed.GetVolumes(removed.Container).Any(old => VolumeNameTemplate.Matches(old, name))
                    )
            );

    private static VolumeSwitch? FindSwitch(DeclaredStack after, Service service, Mount mount, Service next)
    {
        var (source, path) = (mount.Source!, mount.Target.TrimEnd('/'));
        var replacement = FindReplacement(after, next, path);
        if (replacement is { Type: MountType.Tmpfs } || (replacement is { Source: { } name } && Overlaps(name, source)))
            return null;
        if (after.FindExisting(source) is not { Count: > 0 } volumes)
            return null;
        var newPath = DeclaredStack
            .GetVolumeMounts(next)
            .FirstOrDefault(other => Overlaps(other.Source!, source))
            ?.Target;
        return new VolumeSwitch(next.FullName, path, source, volumes, replacement)
        {
            NewPath = newPath,
            StartsEmpty =
                newPath is null && IsEmpty(after, replacement) && !IsDeliberate(after, service, mount, replacement),
        };
    }

    // Without a mount in the file, the path gets the unnamed volume that it had before.
    private static Mount? FindReplacement(DeclaredStack after, Service next, string path)
    {
        var mount = AnonymousVolume.FindMount(next.Container, path);
        var unnamed = AnonymousVolume.GetNameTemplate(next.FullName, path);
        var wasDeclared =
            mount is { Type: MountType.Volume, Source: null }
            || (mount is null && next.ImageVolumePaths.Contains(path));
        return wasDeclared && after.FindExisting(unnamed).Count > 0
            ? new Mount(MountType.Volume, unnamed, path)
            : mount;
    }

    // Gantry cannot know whether the user has copied the data to a host folder.
    private static bool IsEmpty(DeclaredStack after, Mount? mount) =>
        mount is not { Source: { } name } || (mount.Type == MountType.Volume && after.WouldCreate(name));

    private static bool IsDeliberate(DeclaredStack after, Service service, Mount mount, Mount? replacement)
    {
        // The user may not know that a volume without a name exists.
        if (!service.Container.GetVolumeNames().Contains(mount.Source))
            return false;

        // Only the resolver of relative mounts knows whether the request replaces their files.
        var isRelative = ProjectVolumeName.Parse(mount.Source!) is not null || replacement?.Tree is not null;
        var isNoDatabase = DatabaseImage.Find(service.Container, mount.Target) is null;
        return isRelative || (isNoDatabase && (replacement is null || after.Mounts(mount.Source!)));
    }

    private static bool Overlaps(string one, string other) =>
        VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one);
}
