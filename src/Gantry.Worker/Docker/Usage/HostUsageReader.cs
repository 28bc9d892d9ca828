using System.Globalization;

namespace Gantry.Worker.Docker.Usage;

/// <summary>Reads the machine's size and load from <c>/proc</c>.</summary>
/// <param name="procFolder"><c>/proc</c>, or a test folder.</param>
internal sealed class HostUsageReader(string procFolder)
{
    public HostCapacity ReadFacts() =>
        new(
            // Environment.ProcessorCount would count only the CPUs that this process may use.
            File.ReadLines(GetPath("stat"))
                .Count(line => line.StartsWith("cpu", StringComparison.Ordinal) && char.IsDigit(line[3])),
            ReadMemoryBytes("MemTotal:")
        );

    public CpuTimes ReadCpuTimes() => CpuTimes.Parse(File.ReadLines(GetPath("stat")).First());

    /// <param name="earlier">The previous sample. If null, no busy share is computed.</param>
    public HostResourceUsage Read(CpuTimes now, CpuTimes? earlier) =>
        new(
            earlier is { } before ? now.GetBusyShareSince(before) : null,
            double.Parse(File.ReadAllText(GetPath("loadavg")).Split(' ')[0], CultureInfo.InvariantCulture),
            ReadMemoryBytes("MemAvailable:")
        );

    private long ReadMemoryBytes(string field)
    {
        var line = File.ReadLines(GetPath("meminfo")).FirstOrDefault(l => l.StartsWith(field, StringComparison.Ordinal))
            ?? throw new FormatException(
                $"/proc/meminfo does not contain '{field}'. Gantry needs Linux 3.14 or newer."
            );
        return long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture)
            * 1024;
    }

    private string GetPath(string file) => Path.Combine(procFolder, file);
}

/// <summary>Hardware facts that do not change while the machine runs.</summary>
internal sealed record HostCapacity(int Cpus, long MemoryBytes);
