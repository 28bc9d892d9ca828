using Gantry.Model.Api;

namespace Gantry.Orchestration.Usage;

/// <summary>
/// The resource usage of one object over the last 24 hours, in 12 KB: every ten seconds of the last hour, every minute
/// of the last six, and every five minutes of the rest. Each longer step is the mean of its samples. Not thread-safe.
/// </summary>
internal sealed class ResourceUsageSeries
{
    /// <summary>How often a sample is added.</summary>
    public static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(10);

    /// <summary>The time span that the series covers.</summary>
    public static readonly TimeSpan MaxWindow = TimeSpan.FromHours(24);

    public static readonly IReadOnlyList<(TimeSpan Step, TimeSpan Reach)> Resolutions =
    [
        (SampleInterval, TimeSpan.FromHours(1)),
        (TimeSpan.FromMinutes(1), TimeSpan.FromHours(6)),
        (TimeSpan.FromMinutes(5), MaxWindow),
    ];

    /// <summary>The series of an object without samples. Never modified.</summary>
    public static readonly ResourceUsageSeries Empty = new();

    private readonly ResourceUsageRingBuffer[] _rings =
    [
        .. Resolutions.Select(level => new ResourceUsageRingBuffer(level.Step, level.Reach)),
    ];

    public void Add(DateTimeOffset now, ResourceUsageSample sample)
    {
        foreach (var ring in _rings)
            ring.Add(now, sample);
    }

    /// <param name="last">The time span to read, capped at <see cref="MaxWindow"/>.</param>
    public ResourceUsageHistory Read(DateTimeOffset now, TimeSpan last) =>
        (_rings.FirstOrDefault(r => r.Reach >= last) ?? _rings[^1]).Read(now, last);

    /// <summary>Cores in use in each five minutes, oldest first; null for those without data.</summary>
    public IReadOnlyList<double?> GetCpuLastHour(DateTimeOffset now) => _rings[^1].ReadCpu(now, TimeSpan.FromHours(1));
}
