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
        return
        [
            .. from runner in getRunners()
            let container = runner.Container
            where container is { Phase: ContainerPhase.Running }
            let usage = reader.Read(container.Pid, container.Id)
            where usage is not null
            let sample = samples.GetValueOrDefault(container.Id) ?? ReadUsage(container)
            where sample is not null
            select new TaskResourceUsage(
                runner.Id.ToString(),
                node,
                sample.CpuShare,
                usage.Value.MemoryBytes ?? 0,
                usage.Value.MemoryLimitBytes ?? 0,
                usage.Value.Pids ?? 0
            )
            {
                Io = sample.Io,
            },
        ];
    }

    /// <summary>Returns each task's latest usage sample, for heartbeats.</summary>
    public IReadOnlyList<TaskCgroupUsage> GetLoads()
    {
        var samples = SampleIfDue();
        return
        [
            .. from runner in getRunners()
            let container = runner.Container
            where container is { Phase: ContainerPhase.Running } && samples.ContainsKey(container.Id)
            let sample = samples[container.Id]
            select new TaskCgroupUsage(runner.Id, sample.CpuShare, sample.Counters.MemoryBytes) { Io = sample.Io },
        ];
    }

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

            (_previousSamples, _sampledAt) = (_samples, time.GetTimestamp());
            return _samples = next.ToImmutable();
        }
    }

    /// <returns>Null if the container has ended.</returns>
    private TaskUsageReading? ReadUsage(ObservedTaskContainer container)
    {
        if (reader.ReadCounters(container.Pid, container.Id, !container.SharesNetwork) is not { } counters)
            return null;
        var at = time.GetTimestamp();
        var earlier =
            _previousSamples.TryGetValue(container.Id, out var previous)
            && time.GetElapsedTime(previous.At, at) <= MaxWindow
                ? previous
                : _samples.GetValueOrDefault(container.Id);

        // The first sample reports the average since the container started.
        var (baseline, elapsed) = earlier is not null
            ? (earlier.Counters, time.GetElapsedTime(earlier.At, at))
            : (default, container.StartedAt is { } started ? time.GetUtcNow() - started : TimeSpan.Zero);
        return new TaskUsageReading(
            counters,
            at,
            ToCpuShare(counters.CpuNanos - baseline.CpuNanos, elapsed),
            counters.Io.Subtract(baseline.Io).ToRates(elapsed)
        );
    }

    private static double ToCpuShare(long nanos, TimeSpan elapsed) =>
        elapsed > TimeSpan.Zero ? Math.Max(0, nanos / elapsed.TotalNanoseconds) : 0;

    private sealed record TaskUsageReading(ContainerUsageCounters Counters, long At, double CpuShare, IoRates Io);
}
