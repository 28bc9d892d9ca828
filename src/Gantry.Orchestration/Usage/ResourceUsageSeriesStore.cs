using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Store;

namespace Gantry.Orchestration.Usage;

/// <summary>
/// Usage over time of the cluster, its nodes and its services. In memory only: the history is lost when the manager
/// restarts. Use Prometheus for longer retention.
/// </summary>
internal sealed class ResourceUsageSeriesStore
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, ResourceUsageSeries> _nodes = [];
    private readonly Dictionary<ServiceId, ResourceUsageSeries> _services = [];
    private readonly Dictionary<ServiceId, RequestSeries> _requests = [];
    private readonly ResourceUsageSeries _cluster = new();
    private DateTimeOffset _recordedAt;

    /// <summary>
    /// Adds what nodes reported last, once per <see cref="ResourceUsageSeries.SampleInterval"/>. Nodes that send no
    /// heartbeats are left out, and removed nodes and services are forgotten.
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
                if (
                    node.State is not (NodeState.Ready or NodeState.EngineDown)
                    || usages.FindReport(node.Id) is not { } report
                )
                    continue;
                var sample = ResourceUsageSample.Create(
                    report.Usage.CpuShare * node.Facts.Cpus,
                    report.Usage.MemoryUsedBytes,
                    report.Usage.Io
                );
                cluster = (cluster ?? default) + sample;
                GetOrAddSeries(_nodes, node.Id).Add(now, sample);
                foreach (var load in report.Tasks)
                {
                    if (state.Find(load.Id) is { HasEnded: false } task && task.NodeId == node.Id)
                        services[task.ServiceId] =
                            services.GetValueOrDefault(task.ServiceId)
                            + ResourceUsageSample.Create(load.CpuShare, load.MemoryBytes, load.Io);
                }
            }

            if (cluster is { } sum)
                _cluster.Add(now, sum);
            foreach (var (service, sample) in services)
                GetOrAddSeries(_services, service).Add(now, sample);
            RecordRequests(state, usages.Ingress.TakeSamples(), now);
            Forget(_nodes, id => state.Find(id) is null);
            Forget(_services, id => state.Find(id) is null);
        }
    }

    /// <param name="last">The time span to read, at most <see cref="ResourceUsageSeries.MaxWindow"/>.</param>
    public ResourceUsageHistory GetClusterHistory(TimeSpan last)
    {
        lock (_lock)
            return _cluster.Read(_recordedAt, last);
    }

    public ResourceUsageHistory GetHistory(NodeId node, TimeSpan last) =>
        Read(_nodes, node, series => series.Read(_recordedAt, last));

    public ResourceUsageHistory GetHistory(ServiceId service, TimeSpan last) =>
        Read(_services, service, series => series.Read(_recordedAt, last)) with
        {
            Requests = FindRequests(service, last)?.ConvertAll(sample => sample.ToPoint()),
        };

    /// <returns>Oldest first; null if the service is not behind the ingress.</returns>
    public List<RequestSample>? FindRequests(ServiceId service, TimeSpan last)
    {
        lock (_lock)
            return _requests.GetValueOrDefault(service)?.Read(_recordedAt, last);
    }

    public RequestPoint? FindRequestsOfLastMinute(ServiceId service) =>
        FindRequests(service, TimeSpan.FromMinutes(1)) is [_, ..] samples
            ? samples.Aggregate((sum, sample) => sum.Add(sample)).ToPoint()
            : null;

    /// <returns>Null if no task of the service runs.</returns>
    public ResourceUsagePoint? GetLatest(ServiceId service) =>
        GetHistory(service, ResourceUsageSeries.SampleInterval).Points is [.., var latest] ? latest : null;

    /// <summary>
    /// Cores in use in each five minutes of the last hour, oldest first; null for those without data.
    /// </summary>
    public IReadOnlyList<double?> GetCpuLastHour(NodeId node) =>
        Read(_nodes, node, series => series.GetCpuLastHour(_recordedAt));

    public IReadOnlyList<double?> GetCpuLastHour(ServiceId service) =>
        Read(_services, service, series => series.GetCpuLastHour(_recordedAt));

    private void RecordRequests(Snapshot state, Dictionary<string, RequestSample> samples, DateTimeOffset now)
    {
        foreach (var service in state.Services.Where(service => service.FileSpec.Ingress.Count > 0))
            GetOrAddSeries(_requests, service.Id).Add(now, samples.GetValueOrDefault(service.FullName));
        Forget(_requests, id => state.Find(id) is not { FileSpec.Ingress.Count: > 0 });
    }

    private TResult Read<TId, TResult>(
        Dictionary<TId, ResourceUsageSeries> all,
        TId id,
        Func<ResourceUsageSeries, TResult> read
    )
        where TId : notnull
    {
        lock (_lock)
            return read(all.GetValueOrDefault(id) ?? ResourceUsageSeries.Empty);
    }

    private static TSeries GetOrAddSeries<TId, TSeries>(Dictionary<TId, TSeries> all, TId id)
        where TId : notnull
        where TSeries : new()
    {
        if (!all.TryGetValue(id, out var series))
            all[id] = series = new TSeries();
        return series;
    }

    private static void Forget<TId, TSeries>(Dictionary<TId, TSeries> all, Func<TId, bool> isGone)
        where TId : notnull
    {
        foreach (var id in all.Keys.Where(isGone).ToList())
            all.Remove(id);
    }
}

/// <summary>Usage at one moment, or the sum or mean of several.</summary>
/// <param name="Received">The receive rate in bytes per second. The following rates use the same unit.</param>
internal readonly record struct ResourceUsageSample(
    double CpuCores,
    double MemoryBytes,
    double Received,
    double Sent,
    double Read,
    double Written
)
{
    /// <param name="io">Null counts as none.</param>
    public static ResourceUsageSample Create(double cpuCores, long memoryBytes, IoRates? io) =>
        new(
            cpuCores,
            memoryBytes,
            io?.ReceivedBytesPerSecond ?? 0,
            io?.SentBytesPerSecond ?? 0,
            io?.ReadBytesPerSecond ?? 0,
            io?.WrittenBytesPerSecond ?? 0
        );

    public static ResourceUsageSample operator +(ResourceUsageSample a, ResourceUsageSample b) =>
        new(
            a.CpuCores + b.CpuCores,
            a.MemoryBytes + b.MemoryBytes,
            a.Received + b.Received,
            a.Sent + b.Sent,
            a.Read + b.Read,
            a.Written + b.Written
        );

    public static ResourceUsageSample operator /(ResourceUsageSample sum, int count) =>
        new(
            sum.CpuCores / count,
            sum.MemoryBytes / count,
            sum.Received / count,
            sum.Sent / count,
            sum.Read / count,
            sum.Written / count
        );
}
