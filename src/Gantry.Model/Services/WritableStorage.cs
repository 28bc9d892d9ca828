namespace Gantry.Model.Services;

/// <summary>Where containers keep data that outlives them.</summary>
public static class WritableStorage
{
    /// <summary>The named volumes and host folders that the container can write to.</summary>
    public static IEnumerable<string> GetAll(ContainerSpec container) =>
        container
            .Mounts.Where(m => m is { ReadOnly: false, Type: MountType.Volume or MountType.Bind })
            .Select(m => m.Source)
            .OfType<string>();

    /// <returns>
    /// Storage whose data the new image may have converted; null if a rollback would downgrade no data.
    /// </returns>
    public static string? FindUpgraded(ContainerSpec? previous, Service service)
    {
        var current = service.Container;
        if (previous?.GetImage() == current.GetImage())
            return null;
        return GetAll(current)
            .Concat(service.GetAnonymousPaths(current).Select(path => $"the volume at {path}"))
            .FirstOrDefault();
    }

    /// <returns>
    /// The path at which the service writes to a different volume than its previous version, or null. A rollback would
    /// hide the data written there.
    /// </returns>
    public static string? FindSwitchedPath(ContainerSpec? previous, Service service) =>
        (
            from mount in service.Container.Mounts
            where mount is { ReadOnly: false, Type: MountType.Volume or MountType.Bind }
            from old in previous?.Mounts ?? []
            where
                old.Target == mount.Target
                && old.Source != mount.Source
                && (old.Type is MountType.Volume || mount.Type is MountType.Volume)
            select mount.Target
        ).FirstOrDefault();
}
