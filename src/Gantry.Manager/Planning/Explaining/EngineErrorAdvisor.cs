using System.Text.RegularExpressions;
using Gantry.Manager.State;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Manager.Planning.Explaining;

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

/// <summary>Suggests fixes for tasks whose image is slow to pull or cannot be pulled. Pure.</summary>
internal static class ImagePullFailureAdvisor
{
    public static string? For(Snapshot state, ServiceTask task, Node node)
    {
        if (state.FindRevision(task.ServiceId, task.Revision)?.Container is not { } container)
            return null;
        var check = $"If there is no progress, check that {ImageReferenceParser.HostOf(container.Image)} is reachable from {node.Name}: docker pull {container.Image}";
        return container.PullPolicy == PullPolicy.Always
            ? $"{check}. Set pull_policy: missing in {task.Service} to use an image that is already on the node without contacting the registry."
            : check;
    }
}

/// <summary>Suggests the most likely fix for a task that failed. Pure.</summary>
internal static class TaskExitAdvisor
{
    private const int CannotInvoke = 126;
    private const int NotFound = 127;

    public static string For(Snapshot state, ServiceTask ended)
    {
        var limits = state.FindRevision(ended.ServiceId, ended.Revision)?.Container.Limits;
        var seen = ended.Observed;
        if (seen.OomKilled)
        {
            return limits is { MemoryBytes: > 0 and var bytes }
                ? $"Raise deploy.resources.limits.memory of {ended.Service} above {bytes >> 20} MiB, or reduce its memory usage."
                : $"The node ran out of memory. Reserve memory for {ended.Service} with deploy.resources.reservations.memory.";
        }

        if (seen.FailedItsCheck)
            return HealthCheckAdvisor.For(state, ended);
        if (EngineErrorAdvisor.For(state, ended) is { } advice)
            return advice;
        return seen.ExitCode switch
        {
            CannotInvoke => $"The command cannot be executed. Check `command` and `entrypoint` of {ended.Service}, and the permissions of the file in the image.",
            NotFound => $"The command does not exist in the image. Check `command` and `entrypoint` of {ended.Service}.",
            null when seen.ContainerId is null || seen is { StartedAt: null, State: TaskState.Failed } => $"Correct the reported error and deploy again. The task uses the image {state.FindRevision(ended.ServiceId, ended.Revision)?.Container.Image}.",
            0 => $"The process exited. If {ended.Service} is a job, set restart: \"no\" or on-failure; if not, its command must keep running.",
            _ => $"Check the logs: gantry logs {ended.Stack}_{ended.Service}",
        };
    }
}

/// <summary>Suggests the most likely fix for a task whose health check fails: the check itself, or its timing. Pure.</summary>
internal static class HealthCheckAdvisor
{
    public static string For(Snapshot state, ServiceTask task)
    {
        var container = state.FindRevision(task.ServiceId, task.Revision)?.Container;
        if (container is { Probes.Count: > 0 })
            return Sentence($"x-gantry.probe of {task.Service}", TimingsOf(container.Probes[0]));
        if (container?.HealthCheck is not { } check)
            return $"The health check of {task.Service} is defined in its image. Correct it there, or set `healthcheck` in the compose file.";
        var test = check.Test.Count > 0 ? $" ({string.Join(' ', check.Test)})" : "";
        return Sentence($"healthcheck of {task.Service}{test}", TimingsOf(check));
    }

    private static string Sentence(string check, string timings) =>
        $"Check {check} and its settings ({timings}): fix the cause, or allow more time with start_period, timeout or retries.";

    private static string TimingsOf(HealthCheck check)
    {
        (string Name, string? Value)[] timings =
        [
            ("interval", Words(check.Interval)),
            ("timeout", Words(check.Timeout)),
            ("start_period", Words(check.StartPeriod)),
            ("retries", check.Retries?.ToString()),
        ];
        var written = timings.Where(t => t.Value is not null).Select(t => $"{t.Name} {t.Value}").ToList();
        return written.Count > 0 ? string.Join(", ", written) : "not set: the defaults of the image or the engine apply";
    }

    private static string TimingsOf(HealthProbe probe) =>
        $"interval {Words(probe.Interval) ?? "10s"}, timeout {Words(probe.Timeout) ?? "5s"}, start_period {Words(probe.StartPeriod)}, retries {probe.Retries}";

    private static string? Words(TimeSpan? span) => span is { } known ? SpecDiffBuilder.DurationText(known) : null;
}
