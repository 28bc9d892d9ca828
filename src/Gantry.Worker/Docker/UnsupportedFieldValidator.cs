using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// Fields that were added after API 1.41. Older engines ignore them silently, so Gantry rejects them.
/// </summary>
internal static class UnsupportedFieldValidator
{
    /// <exception cref="EngineException">Unsupported: a field is set that this version would ignore.</exception>
    public static void EnsureSupported(
        EngineCallDescription call,
        EngineApiVersion version,
        IEnumerable<VersionedField> fields
    )
    {
        var newer = fields.Where(f => f.IsSet && version < f.Since).Select(f => $"{f.Name} (API {f.Since})").ToList();
        if (newer.Count > 0)
        {
            throw EngineException.CreateUnsupported(
                call,
                $"its API version {version} does not support {string.Join(", ", newer)}. Upgrade Docker, or remove these settings"
            );
        }
    }

    /// <summary>
    /// Removes settings that an older engine can do without: the check interval of a starting container. The manager
    /// has already warned the user about it.
    /// </summary>
    public static CreateContainerRequest RemoveUnsupported(CreateContainerRequest body, EngineApiVersion version) =>
        body.Healthcheck is { StartInterval: not null } check && version < new EngineApiVersion(1, 44)
            ? body with
            {
                Healthcheck = check with { StartInterval = null },
            }
            : body;

    public static IEnumerable<VersionedField> GetVersionedFields(CreateContainerRequest body) =>
        [
            new("HostConfig.Annotations", new(1, 43), body.HostConfig?.Annotations is { Count: > 0 }),
            new("NetworkingConfig with several networks", new(1, 44), body.NetworkingConfig?.EndpointsConfig.Count > 1),
            .. (body.HostConfig?.Mounts ?? []).SelectMany(GetVersionedFields),
            .. (body.NetworkingConfig?.EndpointsConfig.Values ?? []).SelectMany(GetVersionedFields),
        ];

    public static IEnumerable<VersionedField> GetVersionedFields(EndpointSettings endpoint) =>
        [
            new("EndpointSettings.GwPriority", new(1, 48), endpoint.GwPriority is not null),
            new(
                "interface_name",
                new(1, 48),
                endpoint.DriverOpts?.ContainsKey(EndpointSettings.InterfaceNameOption) is true
            ),
            new("EndpointSettings.MacAddress", new(1, 44), endpoint.MacAddress is not null),
        ];

    private static IEnumerable<VersionedField> GetVersionedFields(Mount mount) =>
        [
            new("BindOptions.CreateMountpoint", new(1, 42), mount.BindOptions?.CreateMountpoint is true),
            new("BindOptions.ReadOnlyNonRecursive", new(1, 44), mount.BindOptions?.ReadOnlyNonRecursive is true),
            new("BindOptions.ReadOnlyForceRecursive", new(1, 44), mount.BindOptions?.ReadOnlyForceRecursive is true),
            new("VolumeOptions.Subpath", new(1, 45), mount.VolumeOptions?.Subpath is not null),
            new("a mount of type image", new(1, 48), mount.Type == "image"),
        ];

    /// <summary>A field of a request body, and the first API version that supports it.</summary>
    internal readonly record struct VersionedField(string Name, EngineApiVersion Since, bool IsSet);
}
