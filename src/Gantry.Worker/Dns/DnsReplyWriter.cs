using System.Buffers.Binary;

namespace Gantry.Worker.Dns;

/// <summary>Writes replies (RFC 1035 4.1). Pure; the buffer must hold at least 512 bytes.</summary>
internal static class DnsReplyWriter
{
    /// <summary>
    /// Maximum size of a UDP reply. Containers are reached over a bridge of this host, so the usual 1,232 for paths
    /// over the internet would only cause needless retries over TCP.
    /// </summary>
    public const int MaxUdpPayload = 4096;

    private const ushort Reply = 0x8000;
    private const ushort Operation = 0x7800;
    private const ushort Authoritative = 0x0400;
    private const ushort Truncated = 0x0200;
    private const ushort RecursionAvailable = 0x0080;
    private const ushort RecursionDesired = 0x0100;
    private const ushort AuthenticData = 0x0020;
    private const ushort CheckingDisabled = 0x0010;
    private const int OptBytes = 11;

    /// <summary>The largest reply that this client accepts.</summary>
    public static int GetSizeLimit(in DnsQuery query, bool overTcp) =>
        overTcp ? ushort.MaxValue : Math.Min(query.PayloadBytes, MaxUdpPayload);

    /// <param name="packet">The query's bytes; its question is copied unchanged, including letter case.</param>
    /// <param name="first">Index of the address to put first, modulo their number.</param>
    /// <returns>The reply's length.</returns>
    public static int Write(
        Span<byte> buffer,
        ReadOnlySpan<byte> packet,
        in DnsQuery query,
        DnsDecision decision,
        int limit,
        uint first
    )
    {
        var code = decision is DnsDecision.EmptyReply status ? status.Code : ResponseCode.NoError;
        packet[..query.QuestionEnd].CopyTo(buffer);
        var records = new RecordWriter(
            buffer[..(Math.Min(buffer.Length, limit) - (query.HasEdns ? OptBytes : 0))],
            query.QuestionEnd
        );
        WriteRecords(ref records, query, decision, first);

        var flags = (query.Flags & (Operation | RecursionDesired)) | Reply | RecursionAvailable | ((byte)code & 0xF);
        flags |= records.Answers + records.Authorities > 0 ? Authoritative : 0;
        flags |= records.IsTruncated ? Truncated : 0;
        WriteHeader(
            buffer,
            (ushort)flags,
            query.QuestionEnd,
            records.Answers,
            records.Authorities,
            records.Additional + (query.HasEdns ? 1 : 0)
        );
        var index = records.End;
        if (query.HasEdns)
            WriteOpt(buffer, ref index, MaxUdpPayload, (byte)((byte)code >> 4), query.DnssecOk);
        return index;
    }

    /// <summary>The flags of a query that matter to an upstream.</summary>
    public static ushort GetUpstreamFlags(in DnsQuery query) =>
        (ushort)(query.Flags & (RecursionDesired | AuthenticData | CheckingDisabled));

    /// <summary>
    /// Writes the query for an upstream: only the question and its options, nothing else from the client's packet.
    /// </summary>
    /// <returns>The length.</returns>
    public static int WriteUpstreamQuery(
        Span<byte> buffer,
        ReadOnlySpan<byte> packet,
        in DnsQuery query,
        ushort id,
        int payloadBytes
    )
    {
        packet[..query.QuestionEnd].CopyTo(buffer);
        var index = query.QuestionEnd;
        WriteHeader(buffer, GetUpstreamFlags(query), query.QuestionEnd, 0, 0, query.HasEdns ? 1 : 0);
        BinaryPrimitives.WriteUInt16BigEndian(buffer, id);
        if (query.HasEdns)
            WriteOpt(buffer, ref index, payloadBytes, extendedCode: 0, query.DnssecOk);
        return index;
    }

    /// <summary>
    /// Writes an upstream's reply for the client: with the client's id and question, whose letter case may be another
    /// one, and truncated if it is too long.
    /// </summary>
    /// <returns>The length.</returns>
    public static int WriteForwarded(
        Span<byte> buffer,
        ReadOnlySpan<byte> upstream,
        ReadOnlySpan<byte> packet,
        in DnsQuery query,
        int limit
    )
    {
        var index = upstream.Length;
        if (index <= Math.Min(limit, buffer.Length))
        {
            upstream.CopyTo(buffer);
        }
        else
        {
            index = query.QuestionEnd;
            WriteHeader(
                buffer,
                (ushort)(BinaryPrimitives.ReadUInt16BigEndian(upstream[2..]) | Truncated),
                index,
                0,
                0,
                query.HasEdns ? 1 : 0
            );
            if (query.HasEdns)
                WriteOpt(buffer, ref index, MaxUdpPayload, extendedCode: 0, query.DnssecOk);
        }

        BinaryPrimitives.WriteUInt16BigEndian(buffer, query.Id);
        packet[DnsQuery.HeaderBytes..query.QuestionEnd].CopyTo(buffer[DnsQuery.HeaderBytes..]);
        return index;
    }

    private static void WriteRecords(ref RecordWriter records, in DnsQuery query, DnsDecision decision, uint first)
    {
        switch (decision)
        {
            case DnsDecision.Addresses addresses:
                records.WriteAddresses(addresses.All, first);
                break;
            case DnsDecision.ServiceRecords services:
                records.WriteServices(services.All, first);
                break;
            case DnsDecision.PointerRecord pointer:
                records.WritePointer(pointer.Name);
                break;
            case DnsDecision.StartOfAuthority:
                records.WriteZone();
                break;
            case DnsDecision.EmptyReply { Code: ResponseCode.NoError or ResponseCode.NameError }:
                records.WriteAuthority(query);
                break;
            case DnsDecision.EmptyReply:
                break;
            case DnsDecision.Drop or DnsDecision.Forward:
                throw new InvalidOperationException($"Cannot write a DNS reply for {decision}.");
        }
    }

    private static void WriteOpt(Span<byte> buffer, ref int index, int payloadBytes, byte extendedCode, bool dnssecOk)
    {
        var opt = buffer.Slice(index, OptBytes);
        opt.Clear();
        BinaryPrimitives.WriteUInt16BigEndian(opt[1..], RecordType.Opt);
        BinaryPrimitives.WriteUInt16BigEndian(opt[3..], (ushort)payloadBytes);
        opt[5] = extendedCode;
        opt[7] = (byte)(dnssecOk ? 0x80 : 0);
        index += OptBytes;
    }

    private static void WriteHeader(
        Span<byte> buffer,
        ushort flags,
        int questionEnd,
        int answers,
        int authorities,
        int additional
    )
    {
        BinaryPrimitives.WriteUInt16BigEndian(buffer[2..], flags);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[4..], (ushort)(questionEnd > DnsQuery.HeaderBytes ? 1 : 0));
        BinaryPrimitives.WriteUInt16BigEndian(buffer[6..], (ushort)answers);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[8..], (ushort)authorities);
        BinaryPrimitives.WriteUInt16BigEndian(buffer[10..], (ushort)additional);
    }
}
