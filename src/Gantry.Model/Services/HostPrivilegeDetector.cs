using System.Security.Cryptography;
using System.Text;
using Gantry.Model.Networks;
using Gantry.Model.Volumes;

namespace Gantry.Model.Services;

/// <summary>
/// Finds what gives a container access to the node itself: whoever decides what runs in it can become root on the node. The manager
/// asks before it deploys one, and the worker before it creates one. Pure.
/// </summary>
public static class HostPrivilegeDetector
{
    // Capabilities that the engine gives to every container anyway.
    private static readonly HashSet<string> UsualCapabilities = new(StringComparer.OrdinalIgnoreCase)
    {
        "AUDIT_WRITE", "CHOWN", "DAC_OVERRIDE", "FOWNER", "FSETID", "KILL", "MKNOD", "NET_BIND_SERVICE", "NET_RAW", "SETFCAP", "SETGID", "SETPCAP", "SETUID", "SYS_CHROOT",
    };

    // Any other may change what is mounted: with `bind`, the kernel ignores the type.
    private static readonly string[] TmpfsOptions =
        ["size", "nr_blocks", "nr_inodes", "noswap", "mode", "uid", "gid", "ro", "rw", "noexec", "exec", "nosuid", "nodev", "noatime", "nodiratime", "relatime"];

    /// <summary>
    /// Whether a volume is more than a folder of the engine or a tmpfs. Everything else that the local driver mounts is on the node or on
    /// a machine that the node can reach: a bind, an overlay, NFS. Other drivers are programs on the node.
    /// </summary>
    public static bool ReachesOut(VolumeSpec volume) => volume.Driver != "local" || (volume.Options.Count > 0 && !IsTmpfs(volume.Options));

    /// <summary>Whether a network is more than a bridge that Gantry sets up: other drivers and options attach it to the node's own interfaces.</summary>
    public static bool ReachesOut(NetworkSpec network) => !network.IsBridge || network.Options.Count > 0;

    /// <returns>One for each field that asks for such access.</returns>
    public static IEnumerable<Privilege> Of(ContainerSpec container) =>
    [
        .. container.Mounts.Where(m => m.Type is MountType.Bind)
            .Select(m => Privilege.Of($"volumes: {m.Source} of the node", "volumes", $"{m.Source}:{(m is { ReadOnly: true, Recursive: not "writable" } ? "ro" : "rw")}")),
        .. Fields(container),
        .. OfNamespaces(container.Namespaces),
        .. container.CapAdd.Where(c => !UsualCapabilities.Contains(Bare(c))).Select(c => Privilege.Of($"cap_add: {c}", "cap_add", Bare(c).ToUpperInvariant())),
        .. container.SecurityOpt.Where(o => !o.StartsWith("no-new-privileges", StringComparison.Ordinal)).Select(o => Privilege.Of("security_opt", o)),
        .. container.Sysctls.Keys.Where(k => !k.StartsWith("net.", StringComparison.Ordinal)).Select(k => Privilege.Of("sysctls", k)),
        .. container.Devices?.Mapped.Select(d => Privilege.Of("devices", d.Source)) ?? [],
        .. container.Devices?.CgroupRules.Select(r => Privilege.Of("device_cgroup_rules", r)) ?? [],
        .. container.Devices?.Requests.Select(r => Privilege.Of($"devices: of driver {r.Driver ?? "any"}", "devices.driver", r.Driver ?? "any")) ?? [],

        // A plug-in hands out whatever it is asked for, with the node's credentials.
        .. container.Secrets.Select(s => s.Driver?.Name).OfType<string>().Distinct().Select(driver => Privilege.Of($"secrets: of driver {driver}", "secrets.driver", driver)),
    ];

    private static IEnumerable<Privilege> Fields(ContainerSpec container)
    {
        if (container.Privileged)
            yield return Privilege.Of("privileged", "true");
        if (container.Runtime is { } runtime)
            yield return Privilege.Of("runtime", runtime);
        if (container.CgroupParent is { } parent)
            yield return Privilege.Of("cgroup_parent", parent);
        if (container.PreStart.Any(step => step.Process.Privileged))
            yield return Privilege.Of("pre_start.privileged", "true");
        if (container.PostStart.Any(h => h.Privileged))
            yield return Privilege.Of("post_start.privileged", "true");
        if (container.PreStop.Any(h => h.Privileged))
            yield return Privilege.Of("pre_stop.privileged", "true");
    }

    // What `service:` joins is in the same stack, and has its own lines.
    private static IEnumerable<Privilege> OfNamespaces(LinuxNamespaces? namespaces) =>
        new[]
        {
            ("network_mode", namespaces?.Network),
            ("pid", namespaces?.Pid),
            ("ipc", namespaces?.Ipc),
            ("uts", namespaces?.Uts),
            ("userns_mode", namespaces?.User),
            ("cgroup", namespaces?.Cgroup),
        }.Where(n => n.Item2 is not (null or "none" or "private" or "shareable") && !n.Item2.StartsWith("service:", StringComparison.Ordinal)).Select(n => Privilege.Of(n.Item1, n.Item2!));

    private static bool IsTmpfs(IReadOnlyDictionary<string, string> options) =>
        options.GetValueOrDefault("type") == "tmpfs" && options.GetValueOrDefault("device", "tmpfs") is "tmpfs" or "none"
        && options.GetValueOrDefault("o", "").Split(',', StringSplitOptions.RemoveEmptyEntries).All(o => TmpfsOptions.Contains(o.Split('=')[0]));

    private static string Bare(string capability) => capability.StartsWith("CAP_", StringComparison.OrdinalIgnoreCase) ? capability[4..] : capability;
}

/// <summary>A setting that needs the role operator, or an allow rule of the user or of one of their groups.</summary>
/// <param name="Description">For people, such as <c>pid: host</c>. Stored in <see cref="Stacks.Stack.GrantedAccess"/>, so it must stay the same in later versions.</param>
/// <param name="Rule">
/// <c>FIELD=VALUE</c>, such as <c>pid=host</c>. Rules have no wildcards: whoever may mount everything below a folder can put a link
/// to <c>/</c> there.
/// </param>
public sealed record Privilege(string Description, string Rule)
{
    private const int LongestValue = 200;
    private const int LongestShown = 120;

    private static readonly string[] RuleFields =
    [
        "annotations", "cap_add", "cgroup", "cgroup_parent", "device_cgroup_rules", "devices", "devices.driver", "external.configs", "external.networks", "external.secrets", "external.volumes",
        "image.name", "image.registry", "ipc", "logging.driver", "network_mode", "networks.driver", "networks.subnet", "pid", "post_start.privileged", "pre_start.privileged", "pre_stop.privileged", "privileged", "runtime", "secrets.driver", "security_opt", "sysctls",
        "user", "userns_mode", "uts", "volumes", "volumes.driver",
    ];

    public static Privilege Of(string field, string value) => Of($"{field}: {value}", field, value);

    /// <param name="value">A long one, such as a whole security profile, is named by its hash.</param>
    public static Privilege Of(string description, string field, string value) =>
        new(description, $"{field}={(value.Length <= LongestValue ? value : $"sha256:{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(value)))}")}");

    /// <summary>The descriptions in one line, for people.</summary>
    public static string Text(IEnumerable<Privilege> privileges) =>
        string.Join("; ", privileges.Select(p => p.Description.Length <= LongestShown ? p.Description : p.Description[..LongestShown] + "…").Distinct());

    /// <returns>Why a rule could never allow anything, for people; null if it can.</returns>
    public static string? ProblemOf(string rule) => rule.Split('=', 2) switch
    {
        not [_, { Length: > 0 and <= LongestValue }] => $"'{rule}' is not a rule: write FIELD=VALUE as a refused deploy shows it, for example cap_add=NET_ADMIN.",
        [var field, _] when !RuleFields.Contains(field) => $"The rule '{rule}' has an unknown field. Use one of: {string.Join(", ", RuleFields)}.",
        ["volumes", var path] when !IsHostPath(path) => $"The rule '{rule}' needs one absolute path without wildcards, and :ro or :rw, for example volumes=/srv/shop:ro.",
        ["cap_add", var name] when name.Any(char.IsLower) || name.StartsWith("CAP_", StringComparison.Ordinal) => $"The rule '{rule}' needs the capability in capitals and without CAP_, for example cap_add=NET_ADMIN.",
        _ => null,
    };

    /// <summary>Whoever may write to a path may also mount it read-only.</summary>
    public bool IsAllowedBy(IReadOnlyList<string> rules) =>
        rules.Contains(Rule) || (Rule.StartsWith("volumes=", StringComparison.Ordinal) && Rule.EndsWith(":ro", StringComparison.Ordinal) && rules.Contains($"{Rule[..^2]}rw"));

    private static bool IsHostPath(string value) => value.StartsWith("sha256:", StringComparison.Ordinal)
        || (value is ['/', .., ':', 'r', 'o' or 'w'] && !value.Contains('*', StringComparison.Ordinal) && value is not [_, .., '/', ':', _, _]);
}
