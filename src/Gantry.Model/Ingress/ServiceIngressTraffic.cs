namespace Gantry.Model.Ingress;

/// <summary>The traffic of one service through one ingress since the ingress process started.</summary>
/// <param name="Service">Full name.</param>
/// <param name="Failures">
/// The number of responses with status 500 or above, from tasks or from the ingress itself. Maintenance, a pause and
/// cancelled requests do not count.
/// </param>
public sealed record ServiceIngressTraffic(string Service, long Requests, long Failures, double Seconds)
{
    /// <summary>The upper bounds of the <see cref="Buckets"/>, in seconds. The last bucket has none.</summary>
    public static IReadOnlyList<double> BucketBounds { get; } =
    [0.001, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

    /// <summary>The seconds from the first request until these totals were read.</summary>
    public double? AgeSeconds { get; init; }

    /// <summary>The requests by duration; each is in one bucket.</summary>
    public IReadOnlyList<DurationBucket> Buckets
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <param name="Seconds">The sum of the durations of the requests in the bucket.</param>
public sealed record DurationBucket(long Requests = 0, double Seconds = 0);
