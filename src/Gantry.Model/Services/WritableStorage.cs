namespace Gantry.Model.Services;

/// <summary>Where containers keep data that outlives them.</summary>
public static class WritableStorage
{
    /// <summary>The named volumes and host folders that the container can write to.</summary>
    public static IEnumerable<string> GetAll(ContainerSpec container) => container.Mounts
        .Where(m => m is { ReadOnly: false, Type: MountType.Volume or MountType.Bind })
        .Select(m => m.Source).OfType<string>();

    /// <returns>Storage whose data the new image may have converted; null if going back is no downgrade of any.</returns>
    public static string? FindUpgraded(ContainerSpec? previous, Service service)
    {
        var current = service.Container;
        if ((previous?.Image, previous?.ImageDigest, previous?.BuiltImage) == (current.Image, current.ImageDigest, current.BuiltImage))
            return null;
        return GetAll(current).Concat(service.GetAnonymousPaths(current).Select(path => $"the volume at {path}")).FirstOrDefault();
    }
}
