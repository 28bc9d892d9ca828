using System.Globalization;

namespace Gantry.Benchmarks.Servers;

/// <summary>The memory of a process, as the kernel counts it.</summary>
internal static class ProcessMemory
{
    /// <param name="field">A line of <c>/proc/PID/status</c>, such as <c>VmHWM</c> for the peak.</param>
    public static double ReadMegabytes(int process, string field)
    {
        var line = File.ReadLines($"/proc/{process}/status")
            .Single(l => l.StartsWith($"{field}:", StringComparison.Ordinal));
        return long.Parse(
                line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries)[1],
                CultureInfo.InvariantCulture
            ) / 1024.0;
    }
}
