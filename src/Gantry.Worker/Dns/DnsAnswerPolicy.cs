using System.Net;

namespace Gantry.Worker.Dns;

/// <summary>Decides which client gets which answer. Pure: no socket, no clock, no counter.</summary>
internal static class DnsAnswerPolicy
{
    private const string ReverseSuffix = ".in-addr.arpa";
    private const string ReverseIpv6Suffix = ".ip6.arpa";

    private static readonly DnsDecision Drop = new DnsDecision.Drop();
    private static readonly DnsDecision Forward = new DnsDecision.Forward();
    private static readonly DnsDecision Zone = new DnsDecision.StartOfAuthority();
    private static readonly DnsDecision NoData = new DnsDecision.EmptyReply(ResponseCode.NoError);
    private static readonly DnsDecision NoSuchName = new DnsDecision.EmptyReply(ResponseCode.NameError);
    private static readonly DnsDecision Refused = new DnsDecision.EmptyReply(ResponseCode.Refused);
    private static readonly DnsDecision Malformed = new DnsDecision.EmptyReply(ResponseCode.FormatError);
    private static readonly DnsDecision NotImplemented = new DnsDecision.EmptyReply(ResponseCode.NotImplemented);
    private static readonly DnsDecision BadVersion = new DnsDecision.EmptyReply(ResponseCode.BadVersion);

    /// <param name="view">The names visible to the client; null for an unknown client.</param>
    public static DnsDecision Decide(
        QueryParseResult result,
        in DnsQuery query,
        ClientVisibleNames? view,
        NameTable names
    )
    {
        if (result == QueryParseResult.NotAQuery)
            return Drop;
        if (view is null)
            return Refused;
        if (result == QueryParseResult.Malformed)
            return Malformed;
        if (result == QueryParseResult.OtherOperation)
            return NotImplemented;
        return query is { HasEdns: true, EdnsVersion: > 0 } ? BadVersion : Decide(query, view, names);
    }

    private static DnsDecision Decide(in DnsQuery query, ClientVisibleNames view, NameTable names)
    {
        // Clients have no use for zone transfers.
        if (query.Class != DnsQuery.InternetClass || query.Type is >= RecordType.FirstMeta and < RecordType.Any)
            return Refused;

        // ANY gets the most useful records, not all that there are (RFC 8482 4.1).
        if (query is { Type: RecordType.Soa or RecordType.Any, Name: NetworkNameIndex.Domain })
            return Zone;
        if (view.Find(query.Name) is { } targets)
            return DecideName(query, view, targets);
        if (
            SrvQueryName.Parse(query.Name) is { } service
            && (view.Find(service.Host) is not null || IsOurs(service.Host))
        )
            return DecidePort(query.Type, service, view.Find(service.Host));
        if (ParseReverseAddress(query.Name) is { } address && names.Owns(address))
            return DecideReverse(query.Type, view.FindName(address));

        return IsOurs(query.Name) ? NoSuchName : DecideExternalName(view.Outside);
    }

    // The query has waited for its client to be listed. Without a reply the client asks again.
    private static DnsDecision DecideExternalName(ExternalLookupPolicy access) =>
        access == ExternalLookupPolicy.Allowed ? Forward
        : access == ExternalLookupPolicy.Denied ? Refused
        : Drop;

    private static DnsDecision DecideName(
        in DnsQuery query,
        ClientVisibleNames view,
        IReadOnlyList<NameTarget> targets
    ) =>
        query.Type switch
        {
            RecordType.Srv when SrvQueryName.GetAllRecords(targets) is { Count: > 0 } records =>
                new DnsDecision.ServiceRecords(records),
            RecordType.Aaaa when view.FindIpv6(query.Name, targets) is { Count: > 0 } ipv6 => new DnsDecision.Addresses(
                ipv6
            ),
            RecordType.A or RecordType.Any when targets.Count > 0 => new DnsDecision.Addresses(targets),
            _ => NoData,
        };

    // The ports of a service without replicas are unknown, so any may exist.
    private static DnsDecision DecidePort(ushort type, in SrvQueryName question, IReadOnlyList<NameTarget>? targets)
    {
        if (targets is null)
            return NoSuchName;
        if (question.Port is null || targets.Count == 0)
            return NoData;
        if (question.GetMatchingRecords(targets) is not { Count: > 0 } records)
            return NoSuchName;
        return type is RecordType.Srv or RecordType.Any ? new DnsDecision.ServiceRecords(records) : NoData;
    }

    private static DnsDecision DecideReverse(ushort type, string? name)
    {
        if (name is null)
            return NoSuchName;
        return type is RecordType.Ptr or RecordType.Any ? new DnsDecision.PointerRecord(name) : NoData;
    }

    // Public DNS has no useful single-label names and no numeric top-level domains. Both forms are ours ("web",
    // "web.1"): forwarding them would reveal to outsiders what runs here, and wait for their reply.
    private static bool IsOurs(string name)
    {
        if (name.Length == 0)
            return false;
        var last = name.AsSpan(name.LastIndexOf('.') + 1);
        return last.Length == name.Length
            || !last.ContainsAnyExceptInRange('0', '9')
            || $".{name}".EndsWith($".{NetworkNameIndex.Domain}", StringComparison.Ordinal);
    }

    private static IPAddress? ParseReverseAddress(string name)
    {
        if (!name.EndsWith(ReverseSuffix, StringComparison.Ordinal))
            return ParseReverseIpv6Address(name);

        Span<byte> octets = stackalloc byte[4];
        var index = octets.Length;
        foreach (var part in name.AsSpan(0, name.Length - ReverseSuffix.Length).Split('.'))
        {
            if (index == 0 || !byte.TryParse(name.AsSpan(part), out octets[--index]))
                return null;
        }

        return index == 0 ? new IPAddress(octets) : null;
    }

    // A label for each hexadecimal digit, the last first (RFC 3596 2.5).
    private static IPAddress? ParseReverseIpv6Address(string name) =>
        name.EndsWith(ReverseIpv6Suffix, StringComparison.Ordinal)
        && name[..^ReverseIpv6Suffix.Length].Split('.') is { Length: 32 } digits
        && digits.All(d => d is [var one] && char.IsAsciiHexDigit(one))
            ? new IPAddress(Convert.FromHexString(string.Concat(digits.Reverse())))
            : null;
}

/// <summary>The action for a packet.</summary>
internal abstract record DnsDecision
{
    private DnsDecision() { }

    /// <summary>Send no reply.</summary>
    /// <param name="AwaitsClient">Whether there will be an answer as soon as a starting container has its addresses.</param>
    internal sealed record Drop(bool AwaitsClient = false) : DnsDecision;

    /// <summary>Forward the query to the upstream resolvers.</summary>
    internal sealed record Forward : DnsDecision;

    /// <summary>
    /// A reply with only a status code. <see cref="ResponseCode.NoError"/> means that the name exists, but has no
    /// record of this type.
    /// </summary>
    internal sealed record EmptyReply(ResponseCode Code) : DnsDecision;

    /// <summary>The SOA record of <see cref="NetworkNameIndex.Domain"/>.</summary>
    internal sealed record StartOfAuthority : DnsDecision;

    internal sealed record Addresses(IReadOnlyList<NameTarget> All) : DnsDecision;

    internal sealed record PointerRecord(string Name) : DnsDecision;

    internal sealed record ServiceRecords(IReadOnlyList<SrvRecord> All) : DnsDecision;
}
