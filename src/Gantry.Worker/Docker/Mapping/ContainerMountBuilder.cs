using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;
using EngineMount = Gantry.Worker.Docker.Wire.Mount;
using SpecMount = Gantry.Model.Services.Mount;

namespace Gantry.Worker.Docker.Mapping;

/// <summary>
/// Builds the mounts of the engine's create call: as a bind string, as a full mount, or as tmpfs options.
/// </summary>
internal static class ContainerMountBuilder
{
    // Only a bind string creates a missing host folder (before API 1.42) and sets an SELinux label (in all versions).
    public static bool IsBindText(SpecMount mount) =>
        mount.SeLinux is not null || mount is { Type: MountType.Bind, CreateHostPath: true, Recursive: null };

    public static string BindText(SpecMount mount)
    {
        string?[] options =
        [
            mount.ReadOnly ? "ro" : "rw",
            mount.SeLinux,
            mount.Propagation,
            mount.NoCopy ? "nocopy" : null,
        ];
        return $"{mount.Source}:{mount.Target}:{string.Join(',', options.Where(o => o is not null))}";
    }

    public static EngineMount ToEngineMount(SpecMount mount) =>
        new()
        {
            Type = mount.Type switch
            {
                MountType.Bind => "bind",
                MountType.Volume => "volume",
                MountType.Image => "image",
                MountType.Unrecognized => throw new NotSupportedException(
                    $"The worker on this node does not support the type of the mount at '{mount.Target}'. Upgrade Gantry on the node."
                ),
                MountType.Tmpfs or MountType.Project or _ => throw new ArgumentOutOfRangeException(
                    nameof(mount),
                    mount.Type,
                    "Unexpected mount type."
                ),
            },
            Source = mount.Source,
            Target = mount.Target,
            ReadOnly = mount.ReadOnly ? true : null,
            BindOptions = BuildBindOptions(mount),
            ImageOptions = mount is { Type: MountType.Image, Subpath: { } subpath }
                ? new ImageMountOptions(subpath.TrimStart('/'))
                : null,
            VolumeOptions = mount is { Type: MountType.Image } or { NoCopy: false, Subpath: null, Labels.Count: 0 }
                ? null
                : new VolumeMountOptions
                {
                    NoCopy = mount.NoCopy ? true : null,
                    Subpath = mount.Subpath,
                    Labels = mount.Labels.Count == 0 ? null : mount.Labels,
                },
        };

    private static BindMountOptions? BuildBindOptions(SpecMount mount) =>
        mount is { Propagation: null, Recursive: null }
            ? null
            : new BindMountOptions
            {
                Propagation = mount.Propagation,
                CreateMountpoint = mount is { Recursive: not null, CreateHostPath: true } ? true : null,
                NonRecursive = mount.Recursive is "disabled" ? true : null,
                ReadOnlyNonRecursive = mount.Recursive is "writable" ? true : null,
                ReadOnlyForceRecursive = mount.Recursive is "readonly" ? true : null,
            };

    // Use HostConfig.Tmpfs instead of HostConfig.Mounts. The engine cannot start a container with volumes_from if the
    // source container has a tmpfs in its Mounts.
    public static Dictionary<string, string>? BuildTmpfsMounts(ContainerSpec spec)
    {
        var texts = spec.Mounts.Where(m => m.Type == MountType.Tmpfs).ToDictionary(m => m.Target, FormatTmpfsOptions);
        return texts.Count == 0 ? null : texts;
    }

    private static string FormatTmpfsOptions(SpecMount mount)
    {
        string?[] options =
        [
            mount.ReadOnly ? "ro" : null,
            mount.SizeBytes == 0 ? null : $"size={mount.SizeBytes}",
            mount.Mode == 0 ? null : $"mode={Convert.ToString(mount.Mode, 8).PadLeft(4, '0')}",
            mount.TmpfsOptions,
        ];
        return string.Join(',', options.Where(o => o is not null));
    }
}
