using Gantry.Manager.Orchestration.Volumes;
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
    private static IEnumerable<VolumeSwitch> FindInAdded(DeclaredStack before, DeclaredStack after)
    {
        foreach (var service in GetAdded(before, after))
        {
            foreach (var mount in service.FileSpec.Container.Mounts)
            {
                if (mount is not { Type: MountType.Volume, Source: { } name } || !after.WouldCreate(name))
                    continue;
                var unnamed = AnonymousVolume.GetNameTemplate(service.FullName, mount.Target);
                var volumes = after.FindExisting(unnamed);
                if (volumes.Count > 0 && !HadOtherStorage(before, service, mount.Target, unnamed))
                    yield return new VolumeSwitch(service.FullName, mount.Target, unnamed, volumes, mount)
                    {
                        StartsEmpty = true,
                    };
            }
        }
    }

    // Then the unnamed volume was given up earlier, and its data is outdated.
    private static bool HadOtherStorage(DeclaredStack before, Service service, string path, string unnamed) =>
        before.FindLatest(service.Name) is { } removed
        && AnonymousVolume.FindMount(removed.Container, path.TrimEnd('/')) is { Source: { } source }
        && source != unnamed;

    private static IEnumerable<VolumeSwitch> FindInDeployed(DeclaredStack before, DeclaredStack after)
    {
        foreach (var service in before.Services)
        {
            foreach (var mount in MountCoverage.GetVolumeMounts(service).Where(mount => !mount.ReadOnly))
            {
                var next = FindSuccessor(before, after, service, mount);
                if (next is null)
                    continue;
                next = next with { ImageVolumePaths = service.ImageVolumePaths };
                if (FindSwitch(before, after, service, mount, next) is { } change)
                    yield return change;
            }
        }
    }

    /// <returns>The service that should have the data of the mount after the change; null if there is none.</returns>
    public static Service? FindSuccessor(DeclaredStack before, DeclaredStack after, Service service, Mount mount)
    {
        var same = after.Find(service.Name);
        if (service.FileSpec.Mode.IsJob)
            return IsOnlyForJobs(before, mount) ? same : null;
        return same ?? FindRenamed(GetAdded(before, after), service, mount);
    }

    // Otherwise the data belongs to the service that keeps running.
    private static bool IsOnlyForJobs(DeclaredStack stack, Mount mount) =>
        stack
            .Services.Where(service => !service.FileSpec.Mode.IsJob)
            .SelectMany(MountCoverage.GetVolumeMounts)
            .All(other => !Overlaps(other.Source!, mount.Source!));

    // Compose files have no way to say that a service was renamed.
    private static Service? FindRenamed(IEnumerable<Service> added, Service removed, Mount mount) =>
        added.Where(service => MayBeRenamed(service, removed, mount)).MaxBy(service => SharesVolume(service, removed));

    private static bool MayBeRenamed(Service added, Service removed, Mount mount)
    {
        if (DatabaseImage.GetName(added.Container) == DatabaseImage.GetName(removed.Container))
            return true;
        var isDatabase = DatabaseImage.Find(added.Container, mount.Target) is not null;
        return isDatabase && AnonymousVolume.FindMount(added.Container, mount.Target.TrimEnd('/')) is not null;
    }

    private static bool SharesVolume(Service added, Service removed)
    {
        var earlier = removed.GetVolumes(removed.Container).ToList();
        return added
            .Container.GetVolumeNames()
            .Any(name => earlier.Exists(old => VolumeNameTemplate.Matches(old, name)));
    }

    private static VolumeSwitch? FindSwitch(
        DeclaredStack before,
        DeclaredStack after,
        Service service,
        Mount mount,
        Service next
    )
    {
        var source = mount.Source!;
        var path = mount.Target.TrimEnd('/');
        var replacement = FindReplacement(after, next, path);
        if (replacement is { Type: MountType.Tmpfs })
            return null;
        if (replacement is { Source: { } name } && Overlaps(name, source))
            return null;
        var folder = FindFolder(before, mount);
        if (folder is not null && replacement is not null && folder == FindFolder(after, replacement))
            return null;
        var volumes = after.FindExisting(source);
        if (volumes.Count == 0)
            return null;

        var moved = MountCoverage.GetVolumeMounts(next).FirstOrDefault(other => Overlaps(other.Source!, source));
        return new VolumeSwitch(next.FullName, path, source, volumes, replacement)
        {
            NewPath = moved?.Target,
            Folder = folder,
            StartsEmpty =
                moved is null && IsEmpty(after, replacement) && !IsDeliberate(after, service, mount, replacement),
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
        var isRelative = replacement is not null && (mount.IsProjectVolume() || replacement.Tree is not null);
        var isNoDatabase = DatabaseImage.Find(service.Container, mount.Target) is null;
        return isRelative || (isNoDatabase && (replacement is null || after.Mounts(mount.Source!)));
    }

    // A volume with a `device` is only another name for a host folder.
    private static string? FindFolder(DeclaredStack stack, Mount mount) =>
        stack.FindPlace(mount) is { } place && StorageChange.IsFolder(place) ? place.TrimEnd('/') : null;

    private static bool Overlaps(string one, string other) =>
        VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one);
}
