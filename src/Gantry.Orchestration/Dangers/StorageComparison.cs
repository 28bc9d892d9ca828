using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>Pairs each writable mount of a stack with what a change puts in its place. <see cref="StorageVerdicts"/> judges the pairs. Pure.</summary>
internal static class StorageComparison
{
    public static IEnumerable<StoragePair> Compare(DeclaredStack before, DeclaredStack after)
    {
        var removed = after.Services.Select(next => before.FindLatest(next.Name)).OfType<Service>();
        foreach (var old in before.Services.UnionBy(removed, service => service.Name))
        {
            foreach (var mount in MountCoverage.GetStorageMounts(old).Where(mount => !mount.ReadOnly))
            {
                if (FindSuccessor(before, after, old, mount) is { } next)
                    yield return Classify(
                        new(before, after, old, mount, next with { ImageVolumePaths = old.ImageVolumePaths })
                    );
            }
        }

        foreach (var added in GetAdded(before, after))
        {
            foreach (var unnamed in FindLeftVolumes(before, after, added))
                yield return Classify(new(before, after, added, unnamed, added));
        }
    }

    private static StoragePair Classify(StoragePair pair)
    {
        var mounts = pair
            .Next.FileSpec.Container.Mounts.Where(mount => mount.Type != MountType.Volume)
            .Concat(MountCoverage.GetVolumeMounts(pair.Next))
            .ToList();
        var atPath = mounts.Find(mount => mount.Target.TrimEnd('/') == pair.Path);
        if (mounts.Where(pair.HasSameStorage).MaxBy(mount => mount == atPath) is { } kept)
        {
            pair = pair with { Replacement = kept, Fate = kept == atPath ? StorageFate.Same : StorageFate.OtherPath };
            return StorageNodes.IsChanged(pair) ? pair with { Fate = StorageFate.OtherNode } : pair;
        }

        var covering = atPath is null
            ? mounts.FindAll(mount => HostPaths.Overlap(mount.Target.TrimEnd('/'), pair.Path))
            : [atPath];
        if (covering is not [var replacement])
            return pair with { Fate = covering.Count == 0 ? StorageFate.Unmounted : StorageFate.Unknown };
        return pair with { Replacement = replacement, Fate = GetFate(pair, replacement) };
    }

    private static StorageFate GetFate(StoragePair pair, Mount replacement)
    {
        if (replacement.Type == MountType.Tmpfs)
            return StorageFate.Memory;
        var isSameRelativePath = pair.Mount.ProjectPath is { } path && path == replacement.ProjectPath;
        if (replacement.Tree is not null || isSameRelativePath)
            return StorageFate.ProjectFiles;
        if (pair.After.FindPlace(replacement) is not { } place)
            return StorageFate.Unknown;
        var isNew = !StorageChange.IsFolder(place) && pair.After.WouldCreate(place);
        return isNew ? StorageFate.NewStorage : StorageFate.ExistingStorage;
    }

    // The unnamed volumes of a removed service tell their path by their names, also if no node remembers the service.
    private static IEnumerable<Mount> FindLeftVolumes(DeclaredStack before, DeclaredStack after, Service added)
    {
        foreach (var mount in added.FileSpec.Container.Mounts)
        {
            if (mount is not { Type: MountType.Volume, Source: { } name } || !after.WouldCreate(name))
                continue;
            var unnamed = AnonymousVolume.GetNameTemplate(added.FullName, mount.Target);
            if (after.FindExisting(unnamed).Count > 0 && !HadOtherStorage(before, added, mount.Target, unnamed))
                yield return new Mount(MountType.Volume, unnamed, mount.Target);
        }
    }

    // Then the unnamed volume was given up earlier, and its data is outdated.
    private static bool HadOtherStorage(DeclaredStack before, Service service, string path, string unnamed) =>
        before.FindLatest(service.Name) is { } removed
        && AnonymousVolume.FindMount(removed.Container, path.TrimEnd('/')) is { Source: { } source }
        && source != unnamed;

    private static IEnumerable<Service> GetAdded(DeclaredStack before, DeclaredStack after) =>
        after
            .Services.ExceptBy(before.Services.Select(service => service.Name), service => service.Name)
            .Where(service => !service.FileSpec.Mode.IsJob);

    // Compose files have no way to say that a service was renamed.
    private static Service? FindSuccessor(DeclaredStack before, DeclaredStack after, Service old, Mount mount)
    {
        var same = after.Find(old.Name);
        if (old.FileSpec.Mode.IsJob)
            return IsOnlyForJobs(before, mount) ? same : null;
        return same
            ?? GetAdded(before, after)
                .Where(added => MayBeRenamed(added, old, mount))
                .MaxBy(added => SharesVolume(added, old));
    }

    // Otherwise the data belongs to the service that keeps running.
    private static bool IsOnlyForJobs(DeclaredStack stack, Mount mount) =>
        stack
            .Services.Where(service => !service.FileSpec.Mode.IsJob)
            .SelectMany(MountCoverage.GetVolumeMounts)
            .All(other => !StoragePair.IsSameName(other.Source, mount.Source));

    private static bool MayBeRenamed(Service added, Service removed, Mount mount)
    {
        if (DatabaseImage.GetName(added.Container) == DatabaseImage.GetName(removed.Container))
            return true;
        var isDatabase = DatabaseImage.Find(added.Container, mount.Target) is not null;
        return isDatabase && AnonymousVolume.FindMount(added.Container, mount.Target.TrimEnd('/')) is not null;
    }

    private static bool SharesVolume(Service added, Service removed) =>
        removed
            .GetVolumes(removed.Container)
            .Any(old => added.Container.GetVolumeNames().Any(name => VolumeNameTemplate.Matches(old, name)));
}
