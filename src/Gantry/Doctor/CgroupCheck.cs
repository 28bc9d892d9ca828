using Gantry.Cli.Output;

namespace Gantry.Doctor;

/// <summary>Checks whether memory, CPU and process limits can be enforced. Pure.</summary>
internal static class CgroupCheck
{
    private static readonly string[] RequiredControllers = ["cpu", "memory", "pids"];

    public static DoctorCheck Evaluate(CgroupProbeResult cgroups)
    {
        if (cgroups.Version is not { } version)
            return DoctorCheck.Fail(
                "cgroup",
                "No cgroups are mounted.",
                "Run mount -t cgroup2 none /sys/fs/cgroup, and restart Docker."
            );
        var missing = RequiredControllers.Except(cgroups.Controllers).ToList();
        if (missing.Count > 0)
        {
            var fix = missing.Contains("memory")
                ? "Add cgroup_enable=memory swapaccount=1 to the kernel command line, and reboot."
                : "Use a kernel that supports these cgroup controllers, or mount them if your distribution does not.";
            return DoctorCheck.Fail(
                "cgroup",
                $"Version {version} is missing the controllers {string.Join(", ", missing)}: these resource limits are not enforced.",
                fix
            );
        }

        return version == 1
            ? DoctorCheck.Warn(
                "cgroup",
                "cgroup version 1 is deprecated, and newer Docker versions will not support it.",
                "Add systemd.unified_cgroup_hierarchy=1 to the kernel command line, and reboot when convenient."
            )
            : DoctorCheck.Pass("cgroup", "version 2, with cpu, memory and pids");
    }
}
