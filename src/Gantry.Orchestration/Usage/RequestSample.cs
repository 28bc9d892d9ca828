using Gantry.Model.Api;
using Gantry.Model.Ingress;

namespace Gantry.Orchestration.Usage;

/// <summary>The requests to a service during some time.</summary>
/// <param name="Buckets">Their numbers by <see cref="ServiceIngressTraffic.BucketBounds"/>; empty if there were none.</param>
internal sealed record RequestSample(DateTimeOffset At, TimeSpan Length, long Failures, long[] Buckets)
{
    public static readonly RequestSample None = new(default, TimeSpan.Zero, 0, []);

    public RequestCount Count => new(Buckets.Sum(), Failures);

    public RequestSample Add(RequestSample later) =>
        new(
            At,
            Length + later.Length,
            Failures + later.Failures,
            Buckets is []
                ? later.Buckets
                : [.. Buckets.Select((count, index) => count + later.Buckets.ElementAtOrDefault(index))]
        );

    public RequestPoint ToPoint() =>
        new(
            At,
            Math.Round(Count.Requests / Length.TotalSeconds, 3),
            Math.Round(Count.GetErrorRate(), 4),
            FindPercentile(0.5),
            FindPercentile(0.95)
        );

    // As Prometheus's histogram_quantile: linear within the bucket.
    private double? FindPercentile(double share)
    {
        var (bounds, rank) = (ServiceIngressTraffic.BucketBounds, Count.Requests * share);
        if (rank <= 0)
            return null;
        foreach (var (index, count) in Buckets.Take(bounds.Count).Index())
        {
            if (rank <= count)
                return Math.Round(double.Lerp(bounds.ElementAtOrDefault(index - 1), bounds[index], rank / count), 4);
            rank -= count;
        }

        return bounds[^1];
    }
}
