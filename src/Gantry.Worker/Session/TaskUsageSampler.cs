using System.Collections.Immutable;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Docker.Usage;
using Gantry.Worker.Tasks;

namespace Gantry.Worker.Session;

/// <summary>Samples the usage of running tasks for reports and requests, at most every five seconds.</summary>
internal sealed class TaskUsageSampler(
    Func<IReadOnlyList<TaskRunner>> getRunners,
    ContainerUsageReader reader,
    TimeProvider time
)
{
    private static readonly TimeSpan MinInterval = TimeSpan.FromSeconds(5);

    /// <summary>Rates cover the time between two reports, and so any spike, even if a request took a sample between them.</summary>
    private static readonly TimeSpan MaxWindow = TimeSpan.FromSeconds(12);

    private readonly Lock _lock = new();
    private volatile ImmutableDictionary<string, TaskUsageReading> _samples = [];
    private volatile ImmutableDictionary<string, TaskUsageReading> _previousSamples = [];
    private long? _sampledAt;

    /// <summary>
    /// Returns one entry per running task. CPU share and traffic are averaged over about ten seconds; the other
    /// values are current.
    /// </summary>
    public IReadOnlyList<TaskResourceUsage> Read(string node)
    {
        var samples = SampleIfDue();
        var usages = new List<TaskResourceUsage>();
        foreach (var runner in getRunners())
        {
            if (runner.Container is not { Phase: ContainerPhase.Running } container)
                continue;
            if (reader.Read(container.Pid, container.Id) is not { } usage)
                continue;
            var sample = samples.GetValueOrDefault(container.Id) ?? ReadUsage(container);
            if (sample is not null)
                usages.Add(ToUsage(runner, node, usage, sample));
        }

        return usages;
    }

    /// <summary>Returns each task's latest usage sample, for heartbeats.</summary>
    public IReadOnlyList<TaskCgroupUsage> GetLoads()
    {
        var samples = SampleIfDue();
        var loads = new List<TaskCgroupUsage>();
        foreach (var runner in getRunners())
        {
            if (runner.Container is not { Phase: ContainerPhase.Running } container)
                continue;
            if (samples.TryGetValue(container.Id, out var sample))
                loads.Add(
                    new TaskCgroupUsage(runner.Id, sample.CpuShare, sample.Counters.MemoryBytes) { Io = sample.Io }
                );
        }

        return loads;
    }

    private static TaskResourceUsage ToUsage(
        TaskRunner runner,
        string node,
        ContainerResourceUsage usage,
        TaskUsageReading sample
    ) =>
        new(
            runner.Id.ToString(),
            node,
            sample.CpuShare,
            usage.MemoryBytes ?? 0,
            usage.MemoryLimitBytes ?? 0,
            usage.Pids ?? 0
        )
        {
            Io = sample.Io,
        };

    private ImmutableDictionary<string, TaskUsageReading> SampleIfDue()
    {
        lock (_lock)
        {
            if (_sampledAt is { } at && time.GetElapsedTime(at) < MinInterval)
                return _samples;

            var next = ImmutableDictionary.CreateBuilder<string, TaskUsageReading>();
            foreach (var container in getRunners().Select(runner => runner.Container))
            {
                if (container is { Phase: ContainerPhase.Running } && ReadUsage(container) is { } reading)
                    next[container.Id] = reading;
            }

            _previousSamples = _samples;
            _samples = next.ToImmutable();
            _sampledAt = time.GetTimestamp();
            return _samples;
        }
    }

    /// <returns>Null if the container has ended.</returns>
    private TaskUsageReading? ReadUsage(ObservedTaskContainer container)
    {
        if (reader.ReadCounters(container.Pid, container.Id, !container.SharesNetwork) is not { } counters)
            return null;
        var at = time.GetTimestamp();
        var earlier = FindEarlierSample(container.Id, at);

        // The first sample reports the average since the container started.
        var baseline = earlier?.Counters ?? default;
        var elapsed = earlier is null ? GetAge(container) : time.GetElapsedTime(earlier.At, at);
        return new TaskUsageReading(
            counters,
            at,
            ToCpuShare(counters.CpuNanos - baseline.CpuNanos, elapsed),
            counters.Io.Subtract(baseline.Io).ToRates(elapsed)
        );
    }

    private TaskUsageReading? FindEarlierSample(string container, long at)
    {
        if (
            _previousSamples.TryGetValue(container, out var previous)
            && time.GetElapsedTime(previous.At, at) <= MaxWindow
        )
            return previous;
        return _samples.GetValueOrDefault(container);
    }

    private TimeSpan GetAge(ObservedTaskContainer container) =>
        container.StartedAt is { } started ? time.GetUtcNow() - started : TimeSpan.Zero;

    private static double ToCpuShare(long nanos, TimeSpan elapsed) =>
        elapsed > TimeSpan.Zero ? Math.Max(0, nanos / elapsed.TotalNanoseconds) : 0;

    private sealed record TaskUsageReading(ContainerUsageCounters Counters, long At, double CpuShare, IoRates Io);
}
