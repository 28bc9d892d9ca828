using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Store;

namespace Gantry.Orchestration.Usage;

/// <summary>
/// Turns the running totals that the nodes' ingresses report into rates, and into totals for the cluster that do not
/// fall when an ingress restarts. In memory only.
/// </summary>
internal sealed class IngressTrafficTracker
{
    /// <summary>A node also reports whenever something changes. A rate over a moment would be noise.</summary>
    private const double MinRateSeconds = 5;

    /// <summary>Totals that are older when they are first seen have been counted by an earlier leader or worker.</summary>
    private const double MaxNewSeconds = 30;

    /// <summary>More than an ingress answers between two reports. It bounds the work that one report can cause.</summary>
    private const long MaxReplayedRequests = 2_000_000;

    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, Dictionary<string, Reading>> _nodes = [];
    private readonly Dictionary<string, (long Requests, long Failures)> _totals = [];
    private Dictionary<string, RequestSample> _unread = [];
    private long _replayBudget;

    public void Record(NodeId node, IReadOnlyList<ServiceIngressTraffic> reported)
    {
        lock (_lock)
        {
            _replayBudget = MaxReplayedRequests;
            var earlier = _nodes.GetValueOrDefault(node);
            var readings = _nodes[node] = [];
            foreach (var traffic in reported)
                readings[traffic.Service] = Advance(earlier?.GetValueOrDefault(traffic.Service), traffic);
        }
    }

    /// <param name="service">The full name.</param>
    /// <returns>The requests per second through the node's ingress; null if that is not known.</returns>
    public double? FindRate(NodeId node, string service)
    {
        lock (_lock)
            return !_nodes.TryGetValue(node, out var readings) ? null
                : readings.TryGetValue(service, out var reading) ? reading.Rate
                : 0;
    }

    /// <summary>Returns what all ingresses have answered since this manager became the leader.</summary>
    public (long Requests, long Failures) GetTotals(string service)
    {
        lock (_lock)
            return _totals.GetValueOrDefault(service);
    }

    /// <summary>Returns the requests that were reported since the last call, by the full name of their service.</summary>
    /// <remarks>A service that was reported without requests has an empty sample.</remarks>
    public Dictionary<string, RequestSample> TakeSamples()
    {
        lock (_lock)
            return Interlocked.Exchange(ref _unread, []);
    }

    private Reading Advance(Reading? earlier, ServiceIngressTraffic traffic)
    {
        var before = earlier?.Traffic;
        if (before is null || traffic.AgeSeconds < before.AgeSeconds || traffic.Requests < before.Requests)
        {
            if (traffic.AgeSeconds is not (<= MaxNewSeconds and var age))
                return new(traffic, Rate: null);
            Count(new ServiceIngressTraffic(traffic.Service, 0, 0, 0), traffic);
            return new(traffic, traffic.Requests / Math.Max(age, MinRateSeconds));
        }

        // The same age again means that the worker could not reach its ingress.
        var seconds = traffic.AgeSeconds - before.AgeSeconds;
        if (seconds < MinRateSeconds)
            return new(before, seconds > 0 ? earlier!.Rate : null);
        Count(before, traffic);
        return new(traffic, (traffic.Requests - before.Requests) / seconds);
    }

    private void Count(ServiceIngressTraffic before, ServiceIngressTraffic after)
    {
        var (requests, failures) = _totals.GetValueOrDefault(after.Service);
        _totals[after.Service] = (
            requests + after.Requests - before.Requests,
            failures + after.Failures - before.Failures
        );

        long[] counts =
        [
            .. after.Buckets.Select(
                (bucket, index) =>
                    Math.Clamp(
                        bucket.Requests - (before.Buckets.ElementAtOrDefault(index)?.Requests ?? 0),
                        0,
                        MaxReplayedRequests
                    )
            ),
        ];
        var sum = counts.Sum();
        var unread = _unread.GetValueOrDefault(after.Service, RequestSample.None);
        var failed = Math.Clamp(after.Failures - before.Failures, 0, sum);
        _unread[after.Service] =
            sum == 0 ? unread : unread.Add(RequestSample.None with { Failures = failed, Buckets = counts });

        // A histogram only accepts single values. The mean of a bucket lies in that bucket, and keeps the sum exact.
        var label = new KeyValuePair<string, object?>("service", after.Service);
        foreach (var (index, bucket) in after.Buckets.Index())
        {
            var old = before.Buckets.ElementAtOrDefault(index) ?? new DurationBucket();
            var count = bucket.Requests - old.Requests;
            for (var i = 0L; i < count && _replayBudget > 0; i++, _replayBudget--)
                ManagerMetrics.IngressDuration.Record((bucket.Seconds - old.Seconds) / count, label);
        }
    }

    private sealed record Reading(ServiceIngressTraffic Traffic, double? Rate);
}
