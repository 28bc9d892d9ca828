using System.Globalization;
using Gantry.Model.Nodes;
using Microsoft.Extensions.Hosting;

namespace Gantry.Worker.Docker.Usage;

/// <summary>Samples the machine's load regularly, so that the scheduler never has to wait for a measurement.</summary>
internal sealed class HostUsageSampler(HostUsageReader reader, HostIoReader io, TimeProvider time) : BackgroundService
{
    // Long enough to average out a burst of container starts, short enough for the scheduler to see a busy machine
    // within one or two heartbeats.
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly long _memoryBytes = reader.ReadFacts().MemoryBytes;

    // Reports are sent every two intervals, so rates cover both and include any spike.
    private HostReading? _last;
    private HostReading? _beforeLast;
    private HostResourceUsage? _latest;

    /// <summary>The latest sample; null before the first sample.</summary>
    public HostResourceUsage? Latest => Volatile.Read(ref _latest);

    /// <summary>The latest sample, in the form that heartbeats send.</summary>
    public NodeResourceUsage NodeUsage =>
        Latest is { } latest
            ? new NodeResourceUsage(latest.CpuBusyShare ?? 0, _memoryBytes - latest.MemoryAvailableBytes)
            {
                LoadOneMinute = latest.LoadOneMinute,
                Io = latest.Io,
            }
            : NodeResourceUsage.None;

    /// <summary>Takes one sample. Called only by the loop and by tests.</summary>
    public void Sample()
    {
        var current = new HostReading(reader.ReadCpuTimes(), io.Read(), time.GetTimestamp());
        var earlier = _beforeLast ?? _last;
        Volatile.Write(
            ref _latest,
            reader.Read(current.Cpu, earlier?.Cpu) with
            {
                Io = earlier is null ? null : ComputeIoRates(earlier, current),
            }
        );
        (_beforeLast, _last) = (_last, current);
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Interval, time);
        do Sample();
        while (await timer.WaitForNextTickAsync(stoppingToken));
    }

    // A device that appeared since the last sample may already have large counters.
    private IoRates ComputeIoRates(HostReading earlier, HostReading current) =>
        current
            .Io.Aggregate(default(IoCounters), (sum, device) =>
                earlier.Io.TryGetValue(device.Key, out var before) ? sum + device.Value.Subtract(before) : sum
            )
            .ToRates(time.GetElapsedTime(earlier.At, current.At));

    private sealed record HostReading(CpuTimes Cpu, IReadOnlyDictionary<string, IoCounters> Io, long At);
}

/// <summary>Current load of the machine.</summary>
/// <param name="CpuBusyShare">
/// The busy share, from 0 to 1, over all CPUs since the previous sample; null in the first one.
/// </param>
/// <param name="LoadOneMinute">The kernel's own load average.</param>
/// <param name="MemoryAvailableBytes">Memory available to a new process without swapping.</param>
internal sealed record HostResourceUsage(double? CpuBusyShare, double LoadOneMinute, long MemoryAvailableBytes)
{
    /// <summary>The I/O rates; null in the first sample.</summary>
    public IoRates? Io { get; init; }
}

/// <summary>Total clock ticks of all CPUs since the machine started.</summary>
internal readonly record struct CpuTimes(long Busy, long Idle)
{
    /// <summary>Parses the first line of <c>/proc/stat</c>. Pure.</summary>
    /// <exception cref="FormatException">The line is not in the kernel's format.</exception>
    public static CpuTimes Parse(string line)
    {
        var fields = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (fields is not ["cpu", _, _, _, _, _, ..])
            throw new FormatException($"/proc/stat starts with an unexpected line: '{line}'.");

        // user nice system idle iowait irq softirq steal; guest times come after and are in user and nice already.
        var ticks = fields[1..Math.Min(fields.Length, 9)]
            .Select(f => long.Parse(f, CultureInfo.InvariantCulture))
            .ToArray();
        var idle = ticks[3] + ticks[4];
        return new CpuTimes(ticks.Sum() - idle, idle);
    }

    /// <returns>Null if there is no tick between the two samples.</returns>
    public double? GetBusyShareSince(CpuTimes earlier)
    {
        var (busy, idle) = (Busy - earlier.Busy, Idle - earlier.Idle);
        // iowait may decrease (proc(5)), and a share outside 0 to 1 would distort every comparison.
        return busy + idle > 0 ? Math.Clamp((double)busy / (busy + idle), 0, 1) : null;
    }
}
