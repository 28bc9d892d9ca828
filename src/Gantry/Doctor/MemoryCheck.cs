using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Doctor;

/// <summary>Checks free memory for tasks. Never fails, because running tasks are not affected. Pure.</summary>
internal static class MemoryCheck
{
    private const double LowShare = 0.10;

    public static DoctorCheck Evaluate(MemoryProbeResult memory)
    {
        var found =
            $"{ByteSizeFormatter.Format(memory.AvailableBytes)} of {ByteSizeFormatter.Format(memory.TotalBytes)} available";
        return memory.TotalBytes > 0 && memory.AvailableBytes < memory.TotalBytes * LowShare
            ? DoctorCheck.Warn(
                "memory",
                $"{found}: the kernel may soon kill processes.",
                "Find the tasks that use the most memory with gantry top. Set memory limits for services, or add a node."
            )
            : DoctorCheck.Pass("memory", found);
    }
}
