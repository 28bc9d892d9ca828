namespace Gantry.Model.Ingress;

/// <summary>The requests that one ingress has sent to one port of a task, since that became its backend.</summary>
/// <param name="Visitors">The counts of <see cref="VisitorGroups"/> groups of client addresses, which are the same on each node.</param>
public sealed record BackendTraffic(string Address, int Port, IReadOnlyList<RequestCount> Visitors)
{
    public const int VisitorGroups = 16;

    /// <summary>The connections that it has accepted. Until it answers, each HTTP/1.1 request needs a new one.</summary>
    public long Connections { get; init; }

    /// <summary>Whether it has begun a response.</summary>
    public bool HasAnswered { get; init; }
}

/// <param name="Failures">Those of the requests that got status 500 or above, or no answer.</param>
public sealed record RequestCount(long Requests = 0, long Failures = 0)
{
    public static RequestCount Sum(IEnumerable<RequestCount> counts) =>
        counts.Aggregate(new RequestCount(), (sum, count) =>
            new(sum.Requests + count.Requests, sum.Failures + count.Failures)
        );

    /// <summary>Returns the share of failures, from 0 to 1.</summary>
    public double GetErrorRate() => Requests > 0 ? (double)Failures / Requests : 0;

    public override string ToString() => $"{Failures} of {Requests} requests";
}
