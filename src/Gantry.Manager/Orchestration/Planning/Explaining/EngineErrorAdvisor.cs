using System.Text.RegularExpressions;
using Gantry.Manager.State;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Orchestration.Planning.Explaining;

/// <summary>
/// Suggests fixes for tasks whose container the engine could not create or start, based on the engine's error text: it
/// has no error codes for them. Pure.
/// </summary>
internal static partial class EngineErrorAdvisor
{
    // First the engine's error text, for 20.10 and later; then the advice. {0} is the service, {1} its node.
    private static readonly (Regex Words, string Advice)[] Known =
    [
        (Capabilities(), "Node {1} may not grant all capabilities that {0} needs, for example in a restricted virtual server or sandbox: "
            + "remove privileged, keep only the required and available capabilities in cap_add, or use deploy.placement.constraints to run {0} on another node."),
        (Runtime(), "Docker on {1} does not have this runtime. Add it to \"runtimes\" in daemon.json and restart Docker, or correct `runtime` of {0}."),
        (DeviceDriver(), "Docker on {1} has no driver for the `gpus` or `reservations.devices` of {0}. For NVIDIA, install the NVIDIA Container Toolkit "
            + "on the node and restart Docker; or use deploy.placement.constraints to run {0} on a node that has a driver."),
        (BindSource(), "Create the path on {1}; or set bind: {{create_host_path: true}} on the mount to create an empty directory; or use deploy.placement.constraints to run {0} on a node that has the path."),
        (Device(), "Node {1} has no such device. Correct `devices` of {0}, or use deploy.placement.constraints to run it on a node that has the device."),
        (CapabilityName(), "Correct cap_add and cap_drop of {0}. For the valid names, see 'man 7 capabilities'."),
        (LogDriver(), "Docker on {1} has no such log driver. Correct logging.driver of {0}, or install the plugin on the node with 'docker plugin install'."),
        (VolumeDriver(), "Docker on {1} has no such volume driver. Correct `driver` of the volumes of {0}, or install the plugin on the node with 'docker plugin install'."),
        (CpuSet(), "Correct `cpuset` of {0}: node {1} has no such CPU."),
        (CpuCount(), "Reduce `cpus` or deploy.resources.limits.cpus of {0}: node {1} has fewer CPUs."),
        (LeastMemory(), "Raise mem_limit or deploy.resources.limits.memory of {0}."),
        (User(), "The image has no such user or group. Correct `user` or group_add of {0}, or use a numeric ID."),
        (Rlimit(), "Reduce `ulimits` of {0}: Docker on {1} does not allow values this high."),
        (Sysctl(), "Correct `sysctls` of {0}: the kernel of {1} has no such setting, or does not allow it in containers."),
        (StorageOption(), "Remove storage_opt of {0}, or move Docker's data on {1} to a file system that supports it: overlay2 on XFS mounted with pquota."),
        (FileForFolder(), "{0} mounts a file over a directory, or a directory over a file. Correct the path on {1} or the target of the mount."),
        (NoCommand(), "The command does not exist in the image. Check `command` and `entrypoint` of {0}."),
        (NotExecutable(), "The command cannot be executed. Check `command` and `entrypoint` of {0}, and the permissions of the file in the image."),
    ];

    /// <returns>Null when the container ran, or when the error text is not recognized.</returns>
    public static string? For(Snapshot state, ServiceTask ended)
    {
        if (ended.Observed is not { ExitCode: null, StartedAt: null, Message: { Length: > 0 } message })
            return null;
        var node = ended.NodeId is { } id ? state.Find(id)?.Name ?? $"{id}" : "its node";
        return Array.Find(Known, k => k.Words.IsMatch(message)) is { Advice: { } advice } ? string.Format(null, advice, ended.Service, node) : null;
    }

    [GeneratedRegex("unable to apply caps: operation not permitted")]
    private static partial Regex Capabilities();

    [GeneratedRegex("[Uu]nknown (or invalid )?runtime (specified|name)")]
    private static partial Regex Runtime();

    [GeneratedRegex("could not select device driver")]
    private static partial Regex DeviceDriver();

    [GeneratedRegex("bind source path does not exist")]
    private static partial Regex BindSource();

    [GeneratedRegex("error gathering device information")]
    private static partial Regex Device();

    [GeneratedRegex("unknown capability")]
    private static partial Regex CapabilityName();

    [GeneratedRegex("error looking up logging plugin")]
    private static partial Regex LogDriver();

    [GeneratedRegex("error looking up volume plugin")]
    private static partial Regex VolumeDriver();

    [GeneratedRegex("Requested CPUs are not available")]
    private static partial Regex CpuSet();

    [GeneratedRegex("[Rr]ange of CPUs is from")]
    private static partial Regex CpuCount();

    [GeneratedRegex("Minimum memory limit allowed")]
    private static partial Regex LeastMemory();

    [GeneratedRegex("[Uu]nable to find (user|group)")]
    private static partial Regex User();

    [GeneratedRegex("error setting rlimit")]
    private static partial Regex Rlimit();

    [GeneratedRegex("open (/proc/sys/|sysctl )")]
    private static partial Regex Sysctl();

    [GeneratedRegex("--storage-opt is supported only")]
    private static partial Regex StorageOption();

    [GeneratedRegex("error mounting .*not a directory")]
    private static partial Regex FileForFolder();

    [GeneratedRegex("exec: .*(no such file or directory|executable file not found)")]
    private static partial Regex NoCommand();

    [GeneratedRegex("exec: .*permission denied")]
    private static partial Regex NotExecutable();
}
