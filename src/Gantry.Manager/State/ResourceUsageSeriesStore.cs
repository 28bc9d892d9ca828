using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.State;

/// <summary>
/// Usage over time of the cluster, its nodes and its services. In memory only: it begins anew with each manager, and
/// Prometheus is the place for more.
/// </summary>
internal sealed class ResourceUsageSeriesStore
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, ResourceUsageSeries> _nodes = [];
    private readonly Dictionary<ServiceId, ResourceUsageSeries> _services = [];
    private readonly ResourceUsageSeries _cluster = new();
    private DateTimeOffset _recordedAt;

    /// <summary>
    /// Adds what nodes reported last, once per <see cref="ResourceUsageSeries.SampleEvery"/>. Nodes that send no heartbeats are
    /// left out, and removed nodes and services are forgotten.
    /// </summary>
    public void Record(Snapshot state, NodeResourceUsageCache usages, DateTimeOffset now)
    {
        var services = new Dictionary<ServiceId, ResourceUsageSample>();
        lock (_lock)
        {
            _recordedAt = now;
            ResourceUsageSample? cluster = null;
            foreach (var node in state.Nodes)
            {
                if (node.State is not (NodeState.Ready or NodeState.EngineDown) || usages.ReportedBy(node.Id) is not { } report)
                    continue;
                var sample = ResourceUsageSample.Of(report.Usage.CpuShare * node.Facts.Cpus, report.Usage.MemoryUsedBytes, report.Usage.Io);
                cluster = (cluster ?? default) + sample;
                SeriesOf(_nodes, node.Id).Add(now, sample);
                foreach (var load in report.Tasks)
                {
                    if (state.Find(load.Id) is { HasEnded: false } task && task.NodeId == node.Id)
                        services[task.ServiceId] = services.GetValueOrDefault(task.ServiceId) + ResourceUsageSample.Of(load.CpuShare, load.MemoryBytes, load.Io);
                }
            }

            if (cluster is { } sum)
                _cluster.Add(now, sum);
            foreach (var (service, sample) in services)
                SeriesOf(_services, service).Add(now, sample);
            Forget(_nodes, id => state.Find(id) is null);
            Forget(_services, id => state.Find(id) is null);
        }
    }

    /// <param name="last">How far back, at most <see cref="ResourceUsageSeries.Longest"/>.</param>
    public ResourceUsageHistory OfCluster(TimeSpan last)
    {
        lock (_lock)
            return _cluster.Read(_recordedAt, last);
    }

    public ResourceUsageHistory Of(NodeId node, TimeSpan last) => Read(_nodes, node, series => series.Read(_recordedAt, last));

    public ResourceUsageHistory Of(ServiceId service, TimeSpan last) => Read(_services, service, series => series.Read(_recordedAt, last));

    /// <returns>Null if no task of the service runs.</returns>
    public ResourceUsagePoint? Latest(ServiceId service) => Of(service, ResourceUsageSeries.SampleEvery).Points is [.., var latest] ? latest : null;

    /// <summary>Cores in use in each five minutes of the last hour, oldest first; null for those without data.</summary>
    public IReadOnlyList<double?> CpuLastHour(NodeId node) => Read(_nodes, node, series => series.CpuLastHour(_recordedAt));

    public IReadOnlyList<double?> CpuLastHour(ServiceId service) => Read(_services, service, series => series.CpuLastHour(_recordedAt));

    private TResult Read<TId, TResult>(Dictionary<TId, ResourceUsageSeries> all, TId id, Func<ResourceUsageSeries, TResult> read)
        where TId : notnull
    {
        lock (_lock)
            return read(all.GetValueOrDefault(id) ?? ResourceUsageSeries.Empty);
    }

    private static ResourceUsageSeries SeriesOf<TId>(Dictionary<TId, ResourceUsageSeries> all, TId id)
        where TId : notnull
    {
        if (!all.TryGetValue(id, out var series))
            all[id] = series = new ResourceUsageSeries();
        return series;
    }

    private static void Forget<TId>(Dictionary<TId, ResourceUsageSeries> all, Func<TId, bool> isGone)
        where TId : notnull
    {
        foreach (var id in all.Keys.Where(isGone).ToList())
            all.Remove(id);
    }
}

/// <summary>
/// What one thing used over the last 24 hours, in 12 KB: every ten seconds of the last hour, every minute of the last
/// six, and every five minutes of the rest. Each longer step is the mean of its samples. Not thread-safe.
/// </summary>
internal sealed class ResourceUsageSeries
{
    /// <summary>How often a sample is added.</summary>
    public static readonly TimeSpan SampleEvery = TimeSpan.FromSeconds(10);

    /// <summary>How far back it reaches.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromHours(24);

    /// <summary>Of something that has not been seen. Never written.</summary>
    public static readonly ResourceUsageSeries Empty = new();

    private readonly ResourceUsageRingBuffer[] _rings =
    [
        new(SampleEvery, TimeSpan.FromHours(1)),
        new(TimeSpan.FromMinutes(1), TimeSpan.FromHours(6)),
        new(TimeSpan.FromMinutes(5), Longest),
    ];

    public void Add(DateTimeOffset now, ResourceUsageSample sample)
    {
        foreach (var ring in _rings)
            ring.Add(now, sample);
    }

    /// <param name="last">How far to go back; more than <see cref="Longest"/> gives no more.</param>
    public ResourceUsageHistory Read(DateTimeOffset now, TimeSpan last) =>
        (_rings.FirstOrDefault(r => r.Reach >= last) ?? _rings[^1]).Read(now, last);

    /// <summary>Cores in use in each five minutes, oldest first; null for those without data.</summary>
    public IReadOnlyList<double?> CpuLastHour(DateTimeOffset now) => _rings[^1].Cpu(now, TimeSpan.FromHours(1));
}

/// <summary>Usage at one moment, or the sum or mean of several.</summary>
/// <param name="Received">Bytes per second, like the following.</param>
internal readonly record struct ResourceUsageSample(double CpuCores, double MemoryBytes, double Received, double Sent, double Read, double Written)
{
    /// <param name="io">Null counts as none.</param>
    public static ResourceUsageSample Of(double cpuCores, long memoryBytes, IoRates? io) => new(
        cpuCores, memoryBytes, io?.ReceivedBytesPerSecond ?? 0, io?.SentBytesPerSecond ?? 0, io?.ReadBytesPerSecond ?? 0, io?.WrittenBytesPerSecond ?? 0);

    public static ResourceUsageSample operator +(ResourceUsageSample a, ResourceUsageSample b) => new(
        a.CpuCores + b.CpuCores, a.MemoryBytes + b.MemoryBytes, a.Received + b.Received, a.Sent + b.Sent, a.Read + b.Read, a.Written + b.Written);

    public static ResourceUsageSample operator /(ResourceUsageSample sum, int count) => new(
        sum.CpuCores / count, sum.MemoryBytes / count, sum.Received / count, sum.Sent / count, sum.Read / count, sum.Written / count);
}

/// <summary>The means of the newest steps, each of one length.</summary>
/// <param name="reach">How far back it reaches: a multiple of the step.</param>
internal sealed class ResourceUsageRingBuffer(TimeSpan step, TimeSpan reach)
{
    private const int Measures = 6;
    private const double CoresPerUnit = 1e-6;

    // Each amount is a logarithm in two bytes: up to 2^65 and off by 0.04 %, which no chart can show. A float would need
    // twice the memory. 0 stands for a step without data.
    private const double UnitsPerDoubling = 1000;

    private readonly ushort[] _means = new ushort[(int)(reach / step) * Measures];

    // The running step, whose mean changes with each sample.
    private long _current;
    private ResourceUsageSample _sum;
    private int _count;

    public TimeSpan Reach => reach;

    private int Steps => _means.Length / Measures;

    public void Add(DateTimeOffset now, ResourceUsageSample sample)
    {
        var number = NumberOf(now);
        if (number != _current)
            Begin(number);
        _sum += sample;
        _count++;
        Write(SlotOf(number), _sum / _count);
    }

    public ResourceUsageHistory Read(DateTimeOffset now, TimeSpan last)
    {
        var points = new List<ResourceUsagePoint>();
        foreach (var number in StepsOf(now, last))
        {
            if (PointOf(number) is { } point)
                points.Add(point);
        }

        return new ResourceUsageHistory((int)step.TotalSeconds, points);
    }

    /// <returns>One for each step, also for those without data.</returns>
    public IReadOnlyList<double?> Cpu(DateTimeOffset now, TimeSpan last) => [.. StepsOf(now, last).Select(number => PointOf(number)?.CpuCores)];

    private IEnumerable<long> StepsOf(DateTimeOffset now, TimeSpan last)
    {
        var newest = NumberOf(now);
        for (var number = newest - Math.Min(Steps, (int)Math.Ceiling(last / step)) + 1; number <= newest; number++)
            yield return number;
    }

    // If the clock was set back, the steps in the future would be taken for those of the day before: they are given up.
    private void Begin(long number)
    {
        if (number < _current || number - _current >= Steps)
            Array.Clear(_means);
        for (var skipped = Math.Max(_current, number - Steps) + 1; skipped <= number; skipped++)
            SlotOf(skipped).Clear();
        (_current, _sum, _count) = (number, default, 0);
    }

    /// <returns>Null for a step without data.</returns>
    private ResourceUsagePoint? PointOf(long number)
    {
        if (number > _current || number <= _current - Steps)
            return null;
        var slot = SlotOf(number);
        return slot[0] == 0
            ? null
            : new ResourceUsagePoint(
                DateTimeOffset.UnixEpoch + (step * number),
                Math.Round(Unpacked(slot[0]) * CoresPerUnit, 4),
                (long)Unpacked(slot[1]),
                Unpacked(slot[2]),
                Unpacked(slot[3]),
                Unpacked(slot[4]),
                Unpacked(slot[5]));
    }

    private static void Write(Span<ushort> slot, ResourceUsageSample mean)
    {
        slot[0] = Packed(mean.CpuCores / CoresPerUnit);
        slot[1] = Packed(mean.MemoryBytes);
        slot[2] = Packed(mean.Received);
        slot[3] = Packed(mean.Sent);
        slot[4] = Packed(mean.Read);
        slot[5] = Packed(mean.Written);
    }

    private Span<ushort> SlotOf(long number) => _means.AsSpan((int)(number % Steps) * Measures, Measures);

    private long NumberOf(DateTimeOffset now) => (now - DateTimeOffset.UnixEpoch).Ticks / step.Ticks;

    private static ushort Packed(double amount) => (ushort)Math.Min(ushort.MaxValue, 1 + Math.Round(Math.Log2(1 + Math.Max(0, amount)) * UnitsPerDoubling));

    private static double Unpacked(ushort packed) => Math.Round(Math.Pow(2, (packed - 1) / UnitsPerDoubling) - 1);
}
