using Gantry.Model.Services;
using Gantry.Model.Tasks;

namespace Gantry.Worker.Probes;

/// <summary>The results of one probe so far, and the health that follows from them. Pure.</summary>
/// <param name="FailuresInARow">The number of consecutive failures that count towards the limit.</param>
/// <param name="LastFailure">Output of the last failure; null when it never failed.</param>
internal sealed record ProbeHistory(TaskHealth Health, int FailuresInARow, string? LastFailure)
{
    public static readonly ProbeHistory Initial = new(TaskHealth.Starting, FailuresInARow: 0, LastFailure: null);

    private static readonly TimeSpan DefaultInterval = TimeSpan.FromSeconds(10);

    // While a container starts, the pause between probes grows from the first to the second, so that it serves soon
    // after it is ready, and a long start costs little.
    private static readonly TimeSpan MinStartingInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxStartingInterval = TimeSpan.FromSeconds(1);

    /// <summary>The container's age at the last failure that counted.</summary>
    public TimeSpan? CountedAt { get; init; }

    /// <param name="age">How long the container's process had been running when the result came.</param>
    public ProbeHistory WithResult(ProbeResult result, HealthProbe probe, TimeSpan age)
    {
        if (result.HasPassed is not { } hasPassed)
            return this;
        if (hasPassed)
            return this with { Health = TaskHealth.Healthy, FailuresInARow = 0 };
        if (IsForgiven(probe, age))
            return this with { LastFailure = result.Output };

        var failures = FailuresInARow + 1;
        return new ProbeHistory(
            failures >= Math.Max(1, probe.Retries) ? TaskHealth.Unhealthy : Health,
            failures,
            result.Output
        )
        {
            CountedAt = age,
        };
    }

    /// <summary>How long to wait before the next probe.</summary>
    public TimeSpan Pause(HealthProbe probe, TimeSpan age)
    {
        var interval = GetInterval(probe);
        if (Health != TaskHealth.Starting)
            return interval;

        var soon = Math.Min(
            interval.Ticks,
            Math.Clamp(age.Ticks / 4, MinStartingInterval.Ticks, MaxStartingInterval.Ticks)
        );

        // Probe again when the next failure counts, so that early probes do not delay the verdict.
        var remaining = GetNextCountedAge(probe) - age;
        return TimeSpan.FromTicks(remaining > TimeSpan.Zero ? Math.Min(soon, remaining.Ticks) : soon);
    }

    // Once the container was healthy, every failure counts, as with the engine's own health checks. Before that, one
    // for each interval does.
    private bool IsForgiven(HealthProbe probe, TimeSpan age) =>
        Health == TaskHealth.Starting && age < GetNextCountedAge(probe);

    private TimeSpan GetNextCountedAge(HealthProbe probe) => CountedAt + GetInterval(probe) ?? GetGracePeriod(probe);

    // The engine's health checks start after one interval; probing earlier must not count against a container.
    private static TimeSpan GetGracePeriod(HealthProbe probe)
    {
        var interval = GetInterval(probe);
        return probe.StartPeriod > interval ? probe.StartPeriod : interval;
    }

    private static TimeSpan GetInterval(HealthProbe probe) =>
        probe.Interval is { Ticks: > 0 } interval ? interval : DefaultInterval;
}
