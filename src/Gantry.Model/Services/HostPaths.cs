namespace Gantry.Model.Services;

/// <summary>Tells which bind mounts may hold data, as far as the compose file shows it. See decision 0067.</summary>
public static class HostPaths
{
    private static readonly string[] DisposableNames = ["cache", ".cache", "caches", "log", "logs", "tmp", "temp"];

    private static readonly string[] TemporaryTrees = ["/tmp/", "/var/tmp/", "/dev/shm/"];

    private static readonly string[] SystemTrees =
    [
        "/boot/",
        "/dev/",
        "/etc/ssl/",
        "/lib/",
        "/proc/",
        "/run/",
        "/sys/",
        "/tmp/",
        "/usr/bin/",
        "/usr/lib/",
        "/usr/share/zoneinfo/",
        "/var/lib/docker/containers/",
        "/var/lock/",
        "/var/log/",
        "/var/run/",
        "/var/tmp/",
    ];

    // Applications keep data below these, for example in /etc/letsencrypt.
    private static readonly string[] SystemEntries =
    [
        "/",
        "/etc/",
        "/etc/group/",
        "/etc/hostname/",
        "/etc/hosts/",
        "/etc/localtime/",
        "/etc/machine-id/",
        "/etc/passwd/",
        "/etc/resolv.conf/",
        "/etc/timezone/",
        "/var/lib/docker/",
        "/var/lib/docker/volumes/",
    ];

    /// <summary>Whether a bind mount shows a socket, a device or another part of the node's system, and so no data.</summary>
    public static bool IsSystem(Mount mount)
    {
        var path = $"{mount.Source?.TrimEnd('/')}/";
        return mount.Type == MountType.Bind
            && (
                path.EndsWith(".sock/", StringComparison.Ordinal)
                || SystemEntries.Contains(path)
                || SystemTrees.Any(tree => path.StartsWith(tree, StringComparison.Ordinal))
            );
    }

    /// <summary>Whether a path in a container looks like that of a cache, of logs or of a part of the system.</summary>
    public static bool IsDisposable(string target) =>
        target.Split('/').Intersect(DisposableNames).Any() || IsSystem(new Mount(MountType.Bind, target, target));

    /// <summary>Returns the writable paths of the node in which a later task expects the data of an earlier one.</summary>
    public static IEnumerable<string> GetWritable(ContainerSpec container) =>
        container
            .Mounts.Where(mount => mount is { Type: MountType.Bind, ReadOnly: false } && !IsSystem(mount))
            .Select(mount => mount.Source)
            .OfType<string>()
            .Where(path =>
                !SwarmPlaceholderExpander.ContainsField(path, SwarmPlaceholderExpander.TaskId)
                && !SwarmPlaceholderExpander.ContainsField(path, SwarmPlaceholderExpander.TaskName)
            )
            .Distinct();

    /// <summary>Returns the writable paths of the node in which a database may run, even if its data need not last.</summary>
    public static IEnumerable<string> GetWritableWithTemporary(ContainerSpec container) =>
        container
            .Mounts.Where(mount => mount is { Type: MountType.Bind, ReadOnly: false })
            .Select(mount => mount.Source)
            .OfType<string>()
            .Where(path => TemporaryTrees.Any(tree => path.StartsWith(tree, StringComparison.Ordinal)))
            .Union(GetWritable(container));

    /// <summary>Like <see cref="GetUnshared"/>, with the read-only paths.</summary>
    public static IEnumerable<string> GetMounted(ServiceSpec spec) =>
        spec.Mode.IsGlobal || spec.Container.Mounts.Count == 0
            ? []
            : spec
                .Container.Mounts.Where(mount => mount is { Type: MountType.Bind, ReadOnly: true } && !IsSystem(mount))
                .Select(mount => mount.Source)
                .OfType<string>()
                .Concat(GetUnshared(spec));

    /// <summary>Whether a name in a backup is the path of a host folder, and not that of a volume.</summary>
    public static bool IsPath(string name) => name.StartsWith('/');

    /// <summary>Whether two paths are equal, or one is below the other.</summary>
    public static bool Overlap(string one, string other) =>
        $"{one}/".StartsWith($"{other}/", StringComparison.Ordinal)
        || $"{other}/".StartsWith($"{one}/", StringComparison.Ordinal);

    /// <summary>Returns the writable paths that a task would leave behind on a move. Global tasks never move.</summary>
    public static IEnumerable<string> GetUnshared(ServiceSpec spec) =>
        spec.Mode.IsGlobal || spec.Container.Mounts.Count == 0
            ? []
            : GetWritable(spec.Container).Except(spec.Placement.SharedFolders ?? []);
}
