namespace Gantry.Worker.Dns;

/// <summary>Counts what the DNS server has done since it started. The counters never decrease.</summary>
internal sealed class DnsCounters
{
    private long _queries;
    private long _answered;
    private long _forwarded;
    private long _rejected;
    private long _dropped;
    private long _upstreamFailures;

    /// <summary>All packets received, including malformed ones.</summary>
    public long Queries => Volatile.Read(ref _queries);

    /// <summary>The number of queries answered from memory, including "no such name".</summary>
    public long Answered => Volatile.Read(ref _answered);

    public long Forwarded => Volatile.Read(ref _forwarded);

    public long Refused => Volatile.Read(ref _rejected);

    /// <summary>
    /// The number of packets dropped because they were not queries, exceeded the client's rate limit, or arrived while
    /// too many queries were waiting for an upstream.
    /// </summary>
    public long Dropped => Volatile.Read(ref _dropped);

    /// <summary>The number of forwarded queries for which no upstream gave a usable reply.</summary>
    public long UpstreamFailures => Volatile.Read(ref _upstreamFailures);

    public void CountQuery() => Interlocked.Increment(ref _queries);

    public void CountAnswered() => Interlocked.Increment(ref _answered);

    public void CountForwarded() => Interlocked.Increment(ref _forwarded);

    public void CountRefused() => Interlocked.Increment(ref _rejected);

    public void CountDropped() => Interlocked.Increment(ref _dropped);

    public void CountUpstreamFailure() => Interlocked.Increment(ref _upstreamFailures);
}
