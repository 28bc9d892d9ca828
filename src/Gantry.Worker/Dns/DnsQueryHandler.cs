using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Answers one DNS packet, over UDP or TCP: from the name table, or with what upstream resolvers reply or replied.</summary>
/// <param name="names">Called once per packet.</param>
/// <param name="seed">Seed for the order of addresses; the same seed gives the same orders.</param>
internal sealed class DnsQueryHandler(
    Func<NameTable> names, UpstreamReplyCache upstreams, UpstreamQueryRateLimiter rates, StartingDnsClients starting, DnsCounters counters, uint seed)
{
    // Unknown clients share one rate limit, because their addresses may be forged.
    private static readonly IPAddress Strangers = IPAddress.None;

    private uint _answers = seed;

    public bool Knows(IPAddress client) => names().ViewOf(client) is not null;

    /// <summary>Answers the query from memory if possible.</summary>
    /// <param name="length">Length of the reply; 0 if there is none (yet).</param>
    /// <returns>True when the packet must be forwarded, or wait until its client is known.</returns>
    public bool MustForward(
        ReadOnlySpan<byte> packet, IPAddress client, bool overTcp, Span<byte> reply, out DnsQuery query, out int length)
    {
        counters.CountQuery();
        length = 0;
        var table = names();
        var view = table.ViewOf(client);
        var reading = DnsQuery.Read(packet, out query);
        var decision = DnsAnswerPolicy.Decide(reading, query, view, table);
        if (MayChange(reading, decision, table, client))
            return true;
        if (decision is DnsDecision.Forward && upstreams.Find(query, view?.Servers ?? []) is { } known)
        {
            length = DnsReplyWriter.WriteForwarded(reply, known, packet, query, DnsReplyWriter.Limit(query, overTcp));
            counters.CountAnswered();
            return false;
        }

        // An answer from memory costs little more than the decision not to give it.
        var isLimited = view is null || decision is DnsDecision.Forward;
        if (isLimited && !rates.TryTake(view is null ? Strangers : client))
        {
            counters.CountDropped();
            return false;
        }

        if (decision is DnsDecision.Forward)
            return true;
        Count(decision);
        if (decision is not DnsDecision.Drop)
            length = DnsReplyWriter.Write(reply, packet, query, decision, DnsReplyWriter.Limit(query, overTcp), NextOrder());
        return false;
    }

    /// <returns>The reply's length; 0 if there is none.</returns>
    public async Task<int> ForwardAsync(
        ReadOnlyMemory<byte> packet, DnsQuery query, IPAddress client, bool overTcp, Memory<byte> reply, CancellationToken ct)
    {
        var limit = DnsReplyWriter.Limit(query, overTcp);
        await starting.WaitWhileAsync(() => MayChange(QueryParseResult.Query, DecideNow(query, client), names(), client), ct);
        if (DecideNow(query, client) is not DnsDecision.Forward and var decision)
        {
            Count(decision);
            return decision is DnsDecision.Drop ? 0 : DnsReplyWriter.Write(reply.Span, packet.Span, query, decision, limit, NextOrder());
        }

        counters.CountForwarded();
        var own = names().ViewOf(client)?.Servers ?? [];
        if (await upstreams.QueryAsync(packet, query, own, ct) is { } answer)
            return DnsReplyWriter.WriteForwarded(reply.Span, answer, packet.Span, query, limit);

        counters.CountUpstreamFailure();
        var failure = new DnsDecision.EmptyReply(ResponseCode.ServerFailure);
        return DnsReplyWriter.Write(reply.Span, packet.Span, query, failure, limit, first: 0);
    }

    private DnsDecision DecideNow(in DnsQuery query, IPAddress client)
    {
        var table = names();
        return DnsAnswerPolicy.Decide(QueryParseResult.Query, query, table.ViewOf(client), table);
    }

    private bool MayChange(QueryParseResult reading, DnsDecision decision, NameTable table, IPAddress client) =>
        reading == QueryParseResult.Query && decision is DnsDecision.Drop or DnsDecision.EmptyReply { Code: ResponseCode.NameError }
        && starting.IsAnyExpected && !table.Lists(client);

    private void Count(DnsDecision decision)
    {
        if (decision is DnsDecision.Drop)
            counters.CountDropped();
        else if (decision is DnsDecision.EmptyReply { Code: ResponseCode.Refused })
            counters.CountRefused();
        else
            counters.CountAnswered();
    }

    // With a plain counter, a client that alternates between two names would always get the same half of the replicas.
    private uint NextOrder()
    {
        var mixed = Interlocked.Increment(ref _answers) * 0x9E3779B1u;
        mixed = (mixed ^ (mixed >> 16)) * 0x85EBCA6Bu;
        return mixed ^ (mixed >> 13);
    }
}

/// <summary>
/// Containers that are starting on several networks. The engine tells their addresses only afterwards, and until then they are known
/// by one subnet alone. A program such as nginx asks at once, and ends if it is told that a name of another network does not exist.
/// </summary>
internal sealed class StartingDnsClients(TimeProvider time)
{
    /// <summary>From the end of a start until its addresses are in the name table: some 10 ms, on a busy node far more.</summary>
    private static readonly TimeSpan ListedWithin = TimeSpan.FromSeconds(2);

    /// <summary>Clients on one network are never listed, and wait this long meanwhile. Resolvers ask again after 2.5 s or more.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    private int _starting;
    private long _lastEnded;

    public bool IsAnyExpected => Volatile.Read(ref _starting) > 0 || (Volatile.Read(ref _lastEnded) is not 0 and var ended && time.GetElapsedTime(ended) < ListedWithin);

    public async Task DuringAsync(Func<Task> start)
    {
        Interlocked.Increment(ref _starting);
        try
        {
            await start();
        }
        finally
        {
            Volatile.Write(ref _lastEnded, time.GetTimestamp());
            Interlocked.Decrement(ref _starting);
        }
    }

    public async Task WaitWhileAsync(Func<bool> isUnknown, CancellationToken ct)
    {
        var since = time.GetTimestamp();
        while (isUnknown() && time.GetElapsedTime(since) < LongestWait)
            await Task.Delay(Interval, time, ct);
    }
}

/// <summary>
/// Limits with a token bucket how often each client makes us ask upstream resolvers. Queries over the limit are dropped,
/// so that one container in a loop does not get the node banned there.
/// </summary>
internal sealed class UpstreamQueryRateLimiter(TimeProvider time)
{
    public const int PerSecond = 1_000;
    public const int Burst = 2_000;

    // A full bucket is the same as none, so it can be removed. Finding them means a walk over all clients, so not at every query.
    private static readonly TimeSpan ForgetPeriod = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Bucket> _buckets = [];
    private long _lastForgotten;

    public int RememberedClients
    {
        get
        {
            lock (_lock)
                return _buckets.Count;
        }
    }

    public bool TryTake(IPAddress client)
    {
        var now = time.GetTimestamp();
        lock (_lock)
        {
            var bucket = _buckets.TryGetValue(client, out var known) ? Refill(known, now) : new Bucket(Burst, now);
            var isAllowed = bucket.Tokens >= 1;
            if (time.GetElapsedTime(_lastForgotten, now) >= ForgetPeriod)
                ForgetIdle(now);
            _buckets[client] = isAllowed ? bucket with { Tokens = bucket.Tokens - 1 } : bucket;
            return isAllowed;
        }
    }

    private Bucket Refill(Bucket bucket, long now)
    {
        var gained = time.GetElapsedTime(bucket.At, now).TotalSeconds * PerSecond;
        return new Bucket(Math.Min(Burst, bucket.Tokens + gained), now);
    }

    private void ForgetIdle(long now)
    {
        _lastForgotten = now;
        foreach (var (client, bucket) in _buckets)
        {
            if (Refill(bucket, now).Tokens >= Burst)
                _buckets.Remove(client);
        }
    }

    private readonly record struct Bucket(double Tokens, long At);
}
