using System.Buffers.Binary;

namespace Gantry.Worker.Dns;

/// <summary>A cached reply from an upstream DNS resolver.</summary>
/// <param name="Message">The unmodified reply of the upstream server.</param>
/// <param name="Ttls">The records' times to live in seconds, with their offsets in the message.</param>
/// <param name="At">The timestamp at which the reply arrived.</param>
internal sealed record CachedReply(
    byte[] Message,
    IReadOnlyList<(int Offset, uint Seconds)> Ttls,
    long At,
    TimeSpan Lifetime
)
{
    private const int Truncated = 0x02;
    private const int Authoritative = 0x04;

    // A user may be waiting for a newly created name to resolve.
    private static readonly TimeSpan MaxNegativeTtl = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxTtl = TimeSpan.FromHours(1);

    /// <summary>The approximate size in memory.</summary>
    public int Bytes => Message.Length + (Ttls.Count * sizeof(long)) + 300;

    /// <summary>Reads how long a reply may be used (RFC 2181 5.2, RFC 2308). Pure.</summary>
    /// <returns>Null if the reply must not be cached.</returns>
    public static CachedReply? FromPacket(byte[] reply, in DnsQuery query, long now)
    {
        if (
            (reply[2] & Truncated) != 0
            || (ResponseCode)(reply[3] & 0xF) is not (ResponseCode.NoError or ResponseCode.NameError)
        )
            return null;

        var answers = ReadUInt16(reply, 6);
        var (index, hasAuthority, ttls) = (query.QuestionEnd, false, new List<(int, uint Seconds)>());
        for (var records = answers + ReadUInt16(reply, 8) + ReadUInt16(reply, 10); records > 0; records--)
        {
            if (!TryReadRecord(reply, ref index, out var type, out var ttl))
                return null;
            hasAuthority |= type == RecordType.Soa;
            if (type != RecordType.Opt)
                ttls.Add(ttl);
        }

        var seconds = ttls.Count == 0 ? 0 : ttls.Min(t => t.Seconds);
        if (seconds == 0 || (answers == 0 && !hasAuthority))
            return null;
        var maxDuration = answers == 0 ? MaxNegativeTtl : MaxTtl;
        return new CachedReply(reply, ttls, now, TimeSpan.FromSeconds(Math.Min(seconds, maxDuration.TotalSeconds)));
    }

    /// <returns>A copy with shorter times to live; null if the reply has expired.</returns>
    public byte[]? CopyWithAge(TimeSpan age)
    {
        if (age >= Lifetime)
            return null;
        var copy = Message.ToArray();
        copy[2] &= unchecked((byte)~Authoritative);
        foreach (var (offset, seconds) in Ttls)
            BinaryPrimitives.WriteUInt32BigEndian(copy.AsSpan(offset), seconds - (uint)age.TotalSeconds);
        return copy;
    }

    private static bool TryReadRecord(byte[] reply, ref int index, out ushort type, out (int Offset, uint Seconds) ttl)
    {
        const int headBytes = 10;

        (type, ttl) = (0, default);
        if (!DnsNameEncoder.TryStepOver(reply, ref index) || index + headBytes > reply.Length)
            return false;
        type = ReadUInt16(reply, index);
        ttl = (index + 4, ReadTtl(reply, index + 4));
        index += headBytes + ReadUInt16(reply, index + 8);
        if (index > reply.Length)
            return false;

        // The last field of the SOA record is the TTL for negative caching.
        if (type == RecordType.Soa)
            ttl.Seconds = Math.Min(ttl.Seconds, ReadTtl(reply, index - sizeof(uint)));
        return true;
    }

    // A TTL with the highest bit set counts as zero (RFC 2181 8).
    private static uint ReadTtl(byte[] reply, int index) =>
        BinaryPrimitives.ReadUInt32BigEndian(reply.AsSpan(index)) is <= int.MaxValue and var ttl ? ttl : 0;

    private static ushort ReadUInt16(byte[] reply, int index) =>
        BinaryPrimitives.ReadUInt16BigEndian(reply.AsSpan(index));
}
