using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>
/// Answers one DNS packet, over UDP or TCP: from the name table, or with what upstream resolvers reply or replied.
/// </summary>
/// <param name="names">Called once per packet.</param>
/// <param name="seed">Seed for the order of addresses; the same seed gives the same orders.</param>
internal sealed class DnsQueryHandler(
    Func<NameTable> names,
    UpstreamReplyCache upstreams,
    UpstreamQueryRateLimiter rates,
    StartingDnsClients starting,
    DnsCounters counters,
    uint seed
)
{
    // Unknown clients share one rate limit, because their addresses may be forged.
    private static readonly IPAddress UnknownClients = IPAddress.None;

    private uint _answers = seed;

    /// <summary>Null answers only from the networks of this node.</summary>
    public ClusterNameCache? ClusterNames { get; init; }

    /// <summary>Null if no container starts while this server runs.</summary>
    public IOwnNameSource? OwnNames { get; init; }

    public bool IsKnownClient(IPAddress client) => names().FindView(client) is not null;

    /// <summary>Answers the query from memory if possible.</summary>
    /// <param name="length">Length of the reply; 0 if there is none (yet).</param>
    /// <returns>True when the packet must be forwarded, or wait until its client is known.</returns>
    public bool MustForward(
        ReadOnlySpan<byte> packet,
        IPAddress client,
        bool overTcp,
        Span<byte> reply,
        out DnsQuery query,
        out int length
    )
    {
        counters.CountQuery();
        length = 0;
        var table = names();
        var view = table.FindView(client);
        var result = DnsQuery.Read(packet, out query);
        var decision = Decide(result, query, client, table, view);
        if (CanAnswerChange(result, decision, table, client) || MayExistElsewhere(decision, query, client))
            return true;
        if (decision is DnsDecision.Forward && upstreams.Find(query, view?.Servers ?? []) is { } known)
        {
            length = DnsReplyWriter.WriteForwarded(
                reply,
                known,
                packet,
                query,
                DnsReplyWriter.GetSizeLimit(query, overTcp)
            );
            counters.CountAnswered();
            return false;
        }

        if (IsRateLimited(view, decision, client))
        {
            counters.CountDropped();
            return false;
        }

        if (decision is DnsDecision.Forward)
            return true;
        Count(decision);
        if (decision is not DnsDecision.Drop)
            length = DnsReplyWriter.Write(
                reply,
                packet,
                query,
                decision,
                DnsReplyWriter.GetSizeLimit(query, overTcp),
                GetNextRotation()
            );
        return false;
    }

    /// <returns>The reply's length; 0 if there is none.</returns>
    public async Task<int> ForwardAsync(
        ReadOnlyMemory<byte> packet,
        DnsQuery query,
        IPAddress client,
        bool overTcp,
        Memory<byte> reply,
        CancellationToken ct
    )
    {
        var limit = DnsReplyWriter.GetSizeLimit(query, overTcp);
        await starting.WaitWhileAsync(
            () => CanAnswerChange(QueryParseResult.Query, DecideNow(query, client), names(), client),
            ct
        );
        var decision = DecideNow(query, client);
        if (MayExistElsewhere(decision, query, client))
            decision = await ClusterNames!.GetAsync() is { } all
                ? DnsAnswerPolicy.Decide(QueryParseResult.Query, query, all.FindView(client), all)
                : new DnsDecision.EmptyReply(ResponseCode.ServerFailure);
        if (decision is not DnsDecision.Forward)
        {
            Count(decision);
            return decision is DnsDecision.Drop
                ? 0
                : DnsReplyWriter.Write(reply.Span, packet.Span, query, decision, limit, GetNextRotation());
        }

        counters.CountForwarded();
        var own = names().FindView(client)?.Servers ?? [];
        if (await upstreams.QueryAsync(packet, query, own, ct) is { } answer)
            return DnsReplyWriter.WriteForwarded(reply.Span, answer, packet.Span, query, limit);

        counters.CountUpstreamFailure();
        var failure = new DnsDecision.EmptyReply(ResponseCode.ServerFailure);
        return DnsReplyWriter.Write(reply.Span, packet.Span, query, failure, limit, first: 0);
    }

    private DnsDecision DecideNow(in DnsQuery query, IPAddress client)
    {
        var table = names();
        return Decide(QueryParseResult.Query, query, client, table, table.FindView(client));
    }

    private DnsDecision Decide(
        QueryParseResult result,
        in DnsQuery query,
        IPAddress client,
        NameTable table,
        ClientVisibleNames? view
    )
    {
        var asksForAddress = result == QueryParseResult.Query && query.Type is RecordType.A or RecordType.Aaaa;
        var ownName = asksForAddress ? OwnNames?.FindOwnName(query.Name, client) : null;
        return ownName?.Decide(query.Type) ?? DnsAnswerPolicy.Decide(result, query, view, table);
    }

    private bool CanAnswerChange(QueryParseResult result, DnsDecision decision, NameTable table, IPAddress client)
    {
        if (decision is DnsDecision.Drop { AwaitsClient: true })
            return true;
        return result == QueryParseResult.Query
            && decision is DnsDecision.Drop or DnsDecision.EmptyReply { Code: ResponseCode.NameError }
            && starting.IsAnyExpected
            && !table.ContainsClient(client);
    }

    // Answering from memory costs little more than rate-limiting the query.
    private bool IsRateLimited(ClientVisibleNames? view, DnsDecision decision, IPAddress client) =>
        view is null ? !rates.TryTake(UnknownClients) : decision is DnsDecision.Forward && !rates.TryTake(client);

    private bool MayExistElsewhere(DnsDecision decision, in DnsQuery query, IPAddress client) =>
        ClusterNames is not null
        && decision is DnsDecision.EmptyReply { Code: ResponseCode.NameError }
        && IPAddress.IsLoopback(client)
        && query.Name.EndsWith(NetworkNameIndex.Domain, StringComparison.Ordinal);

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
    private uint GetNextRotation()
    {
        var mixed = Interlocked.Increment(ref _answers) * 0x9E3779B1u;
        mixed = (mixed ^ (mixed >> 16)) * 0x85EBCA6Bu;
        return mixed ^ (mixed >> 13);
    }
}
