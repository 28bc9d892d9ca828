using System.Collections.Concurrent;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Forwarding;

/// <summary>Counts requests by service.</summary>
internal sealed class ServiceRequestCounters(TimeProvider time)
{
    private static readonly double[] Bounds = [.. ServiceIngressTraffic.BucketBounds];

    private readonly ConcurrentDictionary<string, Counter> _services = new(StringComparer.Ordinal);

    /// <summary>The totals, ordered by name.</summary>
    public IReadOnlyList<ServiceIngressTraffic> Totals =>
        [.. _services.OrderBy(s => s.Key, StringComparer.Ordinal).Select(s => s.Value.GetTotals(s.Key))];

    /// <param name="service">The service's full name, or <c>-</c> for requests without a route.</param>
    public void Count(string service, bool isFailure, TimeSpan elapsed) =>
        _services.GetOrAdd(service, static (_, time) => new Counter(time), time).Add(isFailure, elapsed.TotalSeconds);

    private sealed class Counter(TimeProvider time)
    {
        private readonly Lock _lock = new();
        private readonly long _createdAt = time.GetTimestamp();
        private readonly long[] _requests = new long[Bounds.Length + 1];
        private readonly double[] _seconds = new double[Bounds.Length + 1];
        private long _failures;

        public void Add(bool isFailure, double seconds)
        {
            var index = Array.BinarySearch(Bounds, seconds);
            var bucket = index < 0 ? ~index : index;
            lock (_lock)
            {
                _requests[bucket]++;
                _seconds[bucket] += seconds;
                _failures += isFailure ? 1 : 0;
            }
        }

        public ServiceIngressTraffic GetTotals(string service)
        {
            lock (_lock)
                return new(service, _requests.Sum(), _failures, _seconds.Sum())
                {
                    AgeSeconds = time.GetElapsedTime(_createdAt).TotalSeconds,
                    Buckets = [.. _requests.Select((requests, i) => new DurationBucket(requests, _seconds[i]))],
                };
        }
    }
}
