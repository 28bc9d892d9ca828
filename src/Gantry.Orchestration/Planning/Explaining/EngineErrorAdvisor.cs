using System.Text.RegularExpressions;
using Gantry.Model.Tasks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Explaining;

/// <summary>
/// Suggests fixes for tasks whose container the engine could not create or start, based on the engine's error text: it
/// has no error codes for them. Pure.
/// </summary>
internal static partial class EngineErrorAdvisor
{
    // First the engine's error text, for 20.10 and later; then the advice. {0} is the service, {1} its node.
    private static readonly (Regex Words, string Advice)[] KnownErrors =
    [
        (
            CapabilitiesRegex(),
            "Node {1} may not grant all capabilities that {0} needs, for example in a restricted virtual server or sandbox: "
                + "remove privileged, keep only the required and available capabilities in cap_add, or use deploy.placement.constraints to run {0} on another node."
        ),
        (
            RuntimeRegex(),
            "Docker on {1} does not have this runtime. Add it to \"runtimes\" in daemon.json and restart Docker, or correct `runtime` of {0}."
        ),
        (
            DeviceDriverRegex(),
            "Docker on {1} has no driver for the `gpus` or `reservations.devices` of {0}. For NVIDIA, install the NVIDIA Container Toolkit "
                + "on the node and restart Docker; or use deploy.placement.constraints to run {0} on a node that has a driver."
        ),
        (
            BindSourceRegex(),
            "Create the path on {1}; or set bind: {{create_host_path: true}} on the mount to create an empty directory; or use deploy.placement.constraints to run {0} on a node that has the path."
        ),
        (
            DeviceRegex(),
            "Node {1} has no such device. Correct `devices` of {0}, or use deploy.placement.constraints to run it on a node that has the device."
        ),
        (CapabilityNameRegex(), "Correct cap_add and cap_drop of {0}. For the valid names, see 'man 7 capabilities'."),
        (
            LogDriverRegex(),
            "Docker on {1} has no such log driver. Correct logging.driver of {0}, or install the plugin on the node with 'docker plugin install'."
        ),
        (
            VolumeDriverRegex(),
            "Docker on {1} has no such volume driver. Correct `driver` of the volumes of {0}, or install the plugin on the node with 'docker plugin install'."
        ),
        (CpuSetRegex(), "Correct `cpuset` of {0}: node {1} has no such CPU."),
        (CpuCountRegex(), "Reduce `cpus` or deploy.resources.limits.cpus of {0}: node {1} has fewer CPUs."),
        (MinMemoryRegex(), "Raise mem_limit or deploy.resources.limits.memory of {0}."),
        (UserRegex(), "The image has no such user or group. Correct `user` or group_add of {0}, or use a numeric ID."),
        (RlimitRegex(), "Reduce `ulimits` of {0}: Docker on {1} does not allow values this high."),
        (
            SysctlRegex(),
            "Correct `sysctls` of {0}: the kernel of {1} has no such setting, or does not allow it in containers."
        ),
        (
            StorageOptionRegex(),
            "Remove storage_opt of {0}, or move Docker's data on {1} to a file system that supports it: overlay2 on XFS mounted with pquota."
        ),
        (
            FileForFolderRegex(),
            "{0} mounts a file over a directory, or a directory over a file. Correct the path on {1} or the target of the mount."
        ),
        (NoCommandRegex(), "The command does not exist in the image. Check `command` and `entrypoint` of {0}."),
        (
            NotExecutableRegex(),
            "The command cannot be executed. Check `command` and `entrypoint` of {0}, and the permissions of the file in the image."
        ),
    ];

    /// <returns>Null when the container ran, or when the error text is not recognized.</returns>
    public static string? Suggest(Snapshot state, ServiceTask ended)
    {
        if (ended.Observed is not { ExitCode: null, StartedAt: null, Message: { Length: > 0 } message })
            return null;
        var node = ended.NodeId is { } id ? state.Find(id)?.Name ?? $"{id}" : "its node";
        return Array.Find(KnownErrors, k => k.Words.IsMatch(message)) is { Advice: { } advice }
            ? string.Format(null, advice, ended.Service, node)
            : null;
    }

    [GeneratedRegex("unable to apply caps: operation not permitted")]
    private static partial Regex CapabilitiesRegex();

    [GeneratedRegex("[Uu]nknown (or invalid )?runtime (specified|name)")]
    private static partial Regex RuntimeRegex();

    [GeneratedRegex(
        "could not select device driver|failed to discover GPU vendor|CDI spec not found|unresolvable CDI devices"
    )]
    private static partial Regex DeviceDriverRegex();

    [GeneratedRegex("bind source path does not exist")]
    private static partial Regex BindSourceRegex();

    [GeneratedRegex("error gathering device information")]
    private static partial Regex DeviceRegex();

    [GeneratedRegex("unknown capability")]
    private static partial Regex CapabilityNameRegex();

    [GeneratedRegex("error looking up logging plugin")]
    private static partial Regex LogDriverRegex();

    [GeneratedRegex("error looking up volume plugin")]
    private static partial Regex VolumeDriverRegex();

    [GeneratedRegex("Requested CPUs are not available")]
    private static partial Regex CpuSetRegex();

    [GeneratedRegex("[Rr]ange of CPUs is from")]
    private static partial Regex CpuCountRegex();

    [GeneratedRegex("Minimum memory limit allowed")]
    private static partial Regex MinMemoryRegex();

    [GeneratedRegex("[Uu]nable to find (user|group)")]
    private static partial Regex UserRegex();

    [GeneratedRegex("error setting rlimit")]
    private static partial Regex RlimitRegex();

    [GeneratedRegex("open (/proc/sys/|sysctl )")]
    private static partial Regex SysctlRegex();

    [GeneratedRegex("--storage-opt is supported only")]
    private static partial Regex StorageOptionRegex();

    [GeneratedRegex("error mounting .*not a directory")]
    private static partial Regex FileForFolderRegex();

    [GeneratedRegex("exec: .*(no such file or directory|executable file not found)")]
    private static partial Regex NoCommandRegex();

    [GeneratedRegex("exec: .*permission denied")]
    private static partial Regex NotExecutableRegex();
}
