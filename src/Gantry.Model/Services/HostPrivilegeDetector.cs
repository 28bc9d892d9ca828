using Gantry.Model.Networks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Services;

/// <summary>
/// Finds settings that give a container access to its node, so that its code can become root there. The manager checks
/// them before a deploy, and the worker before it creates the container. Pure.
/// </summary>
public static class HostPrivilegeDetector
{
    // Capabilities that the engine gives to every container anyway.
    private static readonly HashSet<string> DefaultCapabilities = new(StringComparer.OrdinalIgnoreCase)
    {
        "AUDIT_WRITE",
        "CHOWN",
        "DAC_OVERRIDE",
        "FOWNER",
        "FSETID",
        "KILL",
        "MKNOD",
        "NET_BIND_SERVICE",
        "NET_RAW",
        "SETFCAP",
        "SETGID",
        "SETPCAP",
        "SETUID",
        "SYS_CHROOT",
    };

    // Any other may change what is mounted: with `bind`, the kernel ignores the type.
    private static readonly string[] TmpfsOptions =
    [
        "size",
        "nr_blocks",
        "nr_inodes",
        "noswap",
        "mode",
        "uid",
        "gid",
        "ro",
        "rw",
        "noexec",
        "exec",
        "nosuid",
        "nodev",
        "noatime",
        "nodiratime",
        "relatime",
    ];

    /// <summary>
    /// Whether a volume is more than a folder of the engine or a tmpfs. Everything else that the local driver mounts is
    /// on the node or on a machine that the node can reach: a bind, an overlay, NFS. Other drivers are programs on the
    /// node.
    /// </summary>
    public static bool HasHostAccess(VolumeSpec volume) =>
        volume.Driver != "local" || (volume.Options.Count > 0 && !IsTmpfs(volume.Options));

    /// <summary>
    /// Whether a network is more than a bridge that Gantry sets up: other drivers and options attach it to the node's
    /// own interfaces.
    /// </summary>
    public static bool HasHostAccess(NetworkSpec network) => !network.IsBridge || network.Options.Count > 0;

    /// <returns>One for each field that asks for such access.</returns>
    public static IEnumerable<Privilege> Detect(ContainerSpec container) =>
        [
            .. container
                .Mounts.Where(m => m.Type is MountType.Bind)
                .Select(m =>
                    Privilege.Create(
                        $"volumes: {m.Source} of the node",
                        PrivilegeField.Volumes,
                        $"{m.Source}:{(m is { ReadOnly: true, Recursive: not "writable" } ? "ro" : "rw")}"
                    )
                ),
            .. InspectFields(container),
            .. InspectNamespaces(container.Namespaces),
            .. container
                .CapAdd.Where(c => !DefaultCapabilities.Contains(TrimCapabilityPrefix(c)))
                .Select(c =>
                    Privilege.Create($"cap_add: {c}", PrivilegeField.CapAdd, TrimCapabilityPrefix(c).ToUpperInvariant())
                ),
            .. container
                .SecurityOpt.Where(o => !o.StartsWith("no-new-privileges", StringComparison.Ordinal))
                .Select(o => Privilege.Create(PrivilegeField.SecurityOpt, o)),
            .. container
                .Sysctls.Keys.Where(k => !k.StartsWith("net.", StringComparison.Ordinal))
                .Select(k => Privilege.Create(PrivilegeField.Sysctls, k)),
            .. container.Devices?.Mapped.Select(d => Privilege.Create(PrivilegeField.Devices, d.Source)) ?? [],
            .. container.Devices?.CgroupRules.Select(r => Privilege.Create(PrivilegeField.DeviceCgroupRules, r)) ?? [],
            .. container.Devices?.Requests.Select(r =>
                Privilege.Create(
                    $"devices: of driver {r.Driver ?? "any"}",
                    PrivilegeField.DevicesDriver,
                    r.Driver ?? "any"
                )
            )
                ?? [],
            // A plug-in returns any requested secret, using the node's credentials.
            .. container
                .Secrets.Select(s => s.Driver?.Name)
                .OfType<string>()
                .Distinct()
                .Select(driver =>
                    Privilege.Create($"secrets: of driver {driver}", PrivilegeField.SecretsDriver, driver)
                ),
        ];

    private static IEnumerable<Privilege> InspectFields(ContainerSpec container)
    {
        if (container.Privileged)
            yield return Privilege.Create(PrivilegeField.Privileged, "true");
        if (container.Runtime is { } runtime)
            yield return Privilege.Create(PrivilegeField.Runtime, runtime);
        if (container.CgroupParent is { } parent)
            yield return Privilege.Create(PrivilegeField.CgroupParent, parent);
        if (container.PreStart.Any(step => step.Process.Privileged))
            yield return Privilege.Create(PrivilegeField.PreStartPrivileged, "true");
        if (container.PostStart.Any(h => h.Privileged))
            yield return Privilege.Create(PrivilegeField.PostStartPrivileged, "true");
        if (container.PreStop.Any(h => h.Privileged))
            yield return Privilege.Create(PrivilegeField.PreStopPrivileged, "true");
    }

    // The target of `service:` is in the same stack and is reported separately.
    private static IEnumerable<Privilege> InspectNamespaces(LinuxNamespaces? namespaces) =>
        new[]
        {
            (PrivilegeField.NetworkMode, namespaces?.Network),
            (PrivilegeField.Pid, namespaces?.Pid),
            (PrivilegeField.Ipc, namespaces?.Ipc),
            (PrivilegeField.Uts, namespaces?.Uts),
            (PrivilegeField.UsernsMode, namespaces?.User),
            (PrivilegeField.Cgroup, namespaces?.Cgroup),
        }
            .Where(n =>
                n.Item2 is not (null or "none" or "private" or "shareable")
                && !n.Item2.StartsWith("service:", StringComparison.Ordinal)
            )
            .Select(n => Privilege.Create(n.Item1, n.Item2!));

    private static bool IsTmpfs(IReadOnlyDictionary<string, string> options) =>
        options.GetValueOrDefault("type") == "tmpfs"
        && options.GetValueOrDefault("device", "tmpfs") is "tmpfs" or "none"
        && options
            .GetValueOrDefault("o", "")
            .Split(',', StringSplitOptions.RemoveEmptyEntries)
            .All(o => TmpfsOptions.Contains(o.Split('=')[0]));

    private static string TrimCapabilityPrefix(string capability) =>
        capability.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? capability[4..] : capability;
}
