using System.Collections.Concurrent;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Forwarding;

/// <summary>Counts requests by service.</summary>
internal sealed class ServiceRequestCounters
{
    private readonly ConcurrentDictionary<string, Counter> _services = new(StringComparer.Ordinal);

    /// <summary>The totals, ordered by name.</summary>
    public IReadOnlyList<ServiceIngressTraffic> Totals =>
        [.. _services.OrderBy(s => s.Key, StringComparer.Ordinal).Select(s => s.Value.GetTotals(s.Key))];

    /// <param name="service">The service's full name, or <c>-</c> for requests without a route.</param>
    public void Count(string service, int status, TimeSpan elapsed) =>
        _services.GetOrAdd(service, static _ => new Counter()).Add(isFailure: status >= 500, elapsed);

    private sealed class Counter
    {
        private long _requests;
        private long _failures;
        private long _microseconds;

        public void Add(bool isFailure, TimeSpan elapsed)
        {
            Interlocked.Increment(ref _requests);
            if (isFailure)
                Interlocked.Increment(ref _failures);
            Interlocked.Add(ref _microseconds, (long)elapsed.TotalMicroseconds);
        }

        public ServiceIngressTraffic GetTotals(string service) =>
            new(
                service,
                Interlocked.Read(ref _requests),
                Interlocked.Read(ref _failures),
                Interlocked.Read(ref _microseconds) / 1e6
            );
    }
}
