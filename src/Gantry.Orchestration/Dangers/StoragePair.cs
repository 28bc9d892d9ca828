using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;

namespace Gantry.Orchestration.Dangers;

/// <summary>A writable mount from before a change, and what the service has in its place afterwards. Pure.</summary>
/// <param name="Old">The service that has the mount. It may have been removed.</param>
/// <param name="Next">The service that should have the data after the change.</param>
internal sealed record StoragePair(DeclaredStack Before, DeclaredStack After, Service Old, Mount Mount, Service Next)
{
    public StorageFate Fate { get; init; }

    /// <summary>The mount with which the service keeps the storage, or else the one that covers its path; null if there is none.</summary>
    public Mount? Replacement { get; init; }

    public string Path => Mount.Target.TrimEnd('/');

    /// <summary>The volume or host folder that has the data; null if no node can tell what it has.</summary>
    public string? From => Before.FindPlace(Mount);

    /// <summary>The same for the <see cref="Replacement"/>.</summary>
    public string? To => Replacement is null ? null : After.FindPlace(Replacement);

    /// <summary>The <see cref="Replacement"/>, unless it is above, below or beside the path.</summary>
    public Mount? MountAtPath => Replacement?.Target.TrimEnd('/') == Path ? Replacement : null;

    public bool IsFolder => From is { } place && StorageChange.IsFolder(place);

    public bool IsDeployedVolume => Mount.Type == MountType.Volume && !Old.IsRemoved;

    /// <summary>Whether it is a volume without a name in the file. The user may not know that it exists.</summary>
    public bool IsUnnamed => Mount.Type == MountType.Volume && !Old.Container.GetVolumeNames().Contains(Mount.Source);

    public bool IsKnownDatabase => DatabaseImage.Find(Old.Container, Mount.Target) is not null;

    /// <summary>Whether the file gives the storage up without putting other storage there, or leaves the volume to another service.</summary>
    public bool IsGivenUp =>
        !IsUnnamed && Fate != StorageFate.OtherNode && (!HasNewMount || After.Mounts(Mount.Source!));

    /// <summary>The existing volumes that the mount stands for.</summary>
    public List<string> Volumes => After.FindExisting(Mount.Source!);

    private bool HasNewMount =>
        Next
            .Container.Mounts.Select(mount => mount.Target.TrimEnd('/'))
            .Where(target => HostPaths.Overlap(target, Path))
            .Any(target => target == Path || AnonymousVolume.FindMount(Old.Container, target) is null);

    /// <summary>Whether a mount after the change leads to the same files, under whichever name.</summary>
    public bool HasSameStorage(Mount next) =>
        (next.Type == Mount.Type && IsSameName(next.Source, Mount.Source))
        || IsSameName(After.FindPlace(next)?.TrimEnd('/'), From?.TrimEnd('/'));

    /// <summary>Whether two names, name templates or paths can stand for the same storage.</summary>
    public static bool IsSameName(string? one, string? other) =>
        one is not null
        && other is not null
        && (VolumeNameTemplate.Matches(one, other) || VolumeNameTemplate.Matches(other, one));
}

/// <summary>What a service has after a change, where it had a writable mount.</summary>
internal enum StorageFate
{
    Same,

    /// <summary>The same storage, at another path of the container.</summary>
    OtherPath,

    /// <summary>The same host folder, on another node.</summary>
    OtherNode,

    Unmounted,

    Memory,

    /// <summary>A volume that the change creates.</summary>
    NewStorage,

    /// <summary>Another host folder, or a volume that exists.</summary>
    ExistingStorage,

    /// <summary>A relative mount, whose files only its resolver knows.</summary>
    ProjectFiles,

    /// <summary>Storage that no node can examine, or several mounts.</summary>
    Unknown,
}
