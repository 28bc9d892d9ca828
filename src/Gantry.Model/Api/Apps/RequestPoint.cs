namespace Gantry.Model.Api;

/// <summary>The requests that the ingresses have answered for a service during some time.</summary>
/// <param name="At">When that time began.</param>
/// <param name="ErrorRate">The share with status 500 or above, from 0 to 1. Maintenance and cancelled requests are no errors.</param>
/// <param name="MedianSeconds">Of the duration, estimated from a histogram that ends at 10 s; null without requests.</param>
/// <param name="P95Seconds">Its 95th percentile.</param>
public sealed record RequestPoint(
    DateTimeOffset At,
    double RequestsPerSecond,
    double ErrorRate,
    double? MedianSeconds = null,
    double? P95Seconds = null
)
{
    public static string FormatDuration(double seconds) => seconds < 1 ? $"{seconds * 1000:0.#}ms" : $"{seconds:0.#}s";

    /// <summary>Adds up the requests of several services. Their latencies cannot be combined.</summary>
    /// <returns>Null if there are no points.</returns>
    public static RequestPoint? Sum(IReadOnlyList<RequestPoint> points)
    {
        if (points.Count == 0)
            return null;
        var rate = points.Sum(point => point.RequestsPerSecond);
        var errors = points.Sum(point => point.RequestsPerSecond * point.ErrorRate);
        return new RequestPoint(points.Min(point => point.At), rate, rate > 0 ? errors / rate : 0);
    }

    public string FormatRate() => $"{RequestsPerSecond:0.##}";

    public string FormatErrors() => RequestsPerSecond > 0 ? $"{ErrorRate:0.#%}" : "-";

    public string FormatLatency() =>
        (MedianSeconds, P95Seconds) is ({ } median, { } p95)
            ? $"{FormatDuration(median)} / {FormatDuration(p95)}"
            : "-";
}
