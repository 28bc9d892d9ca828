using System.Buffers.Binary;
using System.Net;
using Gantry.Model.Networks;

namespace Gantry.Worker.Dns;

/// <summary>Writes the records of an answer from memory behind the question (RFC 1035 3.2).</summary>
/// <param name="buffer">The reply up to the size that the client accepts; at least 500 bytes.</param>
/// <param name="questionEnd">Where the records begin.</param>
internal ref struct RecordWriter(Span<byte> buffer, int questionEnd)
{
    // The client is on this machine and the answer comes from memory: caching would only keep addresses of dead
    // replicas.
    private const uint TtlSeconds = 1;

    private const ushort PointerBits = 0xC000;
    private const ushort PointerToQuestion = PointerBits | DnsQuery.HeaderBytes;

    // A pointer has 14 bits (RFC 1035 4.1.4).
    private const int MaxPointerOffset = 0x3FFF;

    private const int TypeAndClassBytes = 4;
    private const int HeadBytes = 12;
    private const int PriorityWeightPortBytes = 6;

    private readonly Span<byte> _buffer = buffer;

    /// <summary>Where the last record ends.</summary>
    public int End { get; private set; } = questionEnd;

    public int Answers { get; private set; }

    public int Authorities { get; private set; }

    public int Additional { get; private set; }

    /// <summary>Whether answers were omitted because they did not fit.</summary>
    public bool IsTruncated { get; private set; }

    // Sends as many as fit even if the reply is truncated: resolvers without TCP (musl before 1.2.4) use them.

    /// <param name="first">Index of the address to put first, modulo their number.</param>
    public void WriteAddresses(IReadOnlyList<NameTarget> addresses, uint first)
    {
        for (; Answers < addresses.Count; Answers++)
        {
            var address = addresses[RotateIndex(Answers, addresses.Count, first)].Address;
            if (End + HeadBytes + GetAddressLength(address) > _buffer.Length)
            {
                IsTruncated = true;
                return;
            }

            WriteAddress(address, PointerToQuestion);
        }
    }

    /// <summary>
    /// Writes SRV records, and as many addresses of their hosts as fit: the client asks for the others.
    /// </summary>
    public void WriteServices(IReadOnlyList<SrvRecord> services, uint first)
    {
        var answers = End;
        for (; Answers < services.Count; Answers++)
        {
            var (port, host, _) = services[RotateIndex(Answers, services.Count, first)];
            if (End + GetSrvRecordLength(host) > _buffer.Length)
            {
                IsTruncated = true;
                return;
            }

            // All records have the same priority and weight: a client that follows RFC 2782 takes any of them, others
            // the first.
            WriteHead(RecordType.Srv, GetSrvRecordLength(host) - HeadBytes, PointerToQuestion);
            BinaryPrimitives.WriteUInt16BigEndian(_buffer[End..], 0);
            BinaryPrimitives.WriteUInt16BigEndian(_buffer[(End + 2)..], 1);
            BinaryPrimitives.WriteUInt16BigEndian(_buffer[(End + 4)..], (ushort)port);
            End += PriorityWeightPortBytes;
            WriteName(host);
        }

        WriteHosts(services, first, answers);
    }

    public void WritePointer(string name)
    {
        WriteHead(RecordType.Ptr, DnsNameEncoder.GetByteCount(name), PointerToQuestion);
        WriteName(name);
        Answers++;
    }

    /// <summary>The answer to a question about the zone itself.</summary>
    public void WriteZone()
    {
        WriteStartOfAuthority(PointerToQuestion);
        Answers++;
    }

    /// <summary>Makes caching resolvers forget "no such name" as fast as an address.</summary>
    public void WriteAuthority(in DnsQuery query)
    {
        // A short name is a zone of its own, so that no other name is affected.
        WriteStartOfAuthority(
            $".{query.Name}".EndsWith($".{NetworkNameIndex.Domain}", StringComparison.Ordinal)
                ? (ushort)(
                    PointerBits
                    | (query.QuestionEnd - TypeAndClassBytes - DnsNameEncoder.GetByteCount(NetworkNameIndex.Domain))
                )
                : PointerToQuestion
        );
        Authorities++;
    }

    private void WriteStartOfAuthority(ushort owner)
    {
        const int numbers = 5;
        WriteHead(RecordType.Soa, 2 + (numbers * sizeof(uint)), owner);
        _buffer[End++] = 0;
        _buffer[End++] = 0;
        for (var i = 0; i < numbers; i++, End += sizeof(uint))
            BinaryPrimitives.WriteUInt32BigEndian(_buffer[End..], TtlSeconds);
    }

    /// <param name="answers">Where the records of the services begin.</param>
    private void WriteHosts(IReadOnlyList<SrvRecord> services, uint first, int answers)
    {
        var written = new HashSet<string>();
        for (var i = 0; i < services.Count; i++)
        {
            var (_, host, address) = services[RotateIndex(i, services.Count, first)];
            var name = answers + HeadBytes + PriorityWeightPortBytes;
            answers += GetSrvRecordLength(host);
            if (name > MaxPointerOffset || End + HeadBytes + GetAddressLength(address) > _buffer.Length)
                break;
            if (written.Add(host))
                WriteAddress(address, (ushort)(PointerBits | name));
        }

        Additional = written.Count;
    }

    private void WriteAddress(IPAddress address, ushort owner)
    {
        WriteHead(address.IsIpv6() ? RecordType.Aaaa : RecordType.A, GetAddressLength(address), owner);
        address.TryWriteBytes(_buffer[End..], out var written);
        End += written;
    }

    private void WriteName(string name)
    {
        DnsNameEncoder.Write(_buffer[End..], name);
        End += DnsNameEncoder.GetByteCount(name);
    }

    private void WriteHead(ushort type, int dataBytes, ushort owner)
    {
        var head = _buffer.Slice(End, HeadBytes);
        BinaryPrimitives.WriteUInt16BigEndian(head, owner);
        BinaryPrimitives.WriteUInt16BigEndian(head[2..], type);
        BinaryPrimitives.WriteUInt16BigEndian(head[4..], DnsQuery.InternetClass);
        BinaryPrimitives.WriteUInt32BigEndian(head[6..], TtlSeconds);
        BinaryPrimitives.WriteUInt16BigEndian(head[10..], (ushort)dataBytes);
        End += HeadBytes;
    }

    private static int GetAddressLength(IPAddress address) => address.IsIpv6() ? 16 : 4;

    private static int GetSrvRecordLength(string host) =>
        HeadBytes + PriorityWeightPortBytes + DnsNameEncoder.GetByteCount(host);

    private static int RotateIndex(int index, int count, uint first) => (int)((first + (uint)index) % (uint)count);
}

/// <summary>An SRV record (RFC 2782): a port, and the name of the host that listens on it.</summary>
/// <param name="Address">The address of <paramref name="Host"/>.</param>
internal sealed record SrvRecord(int Port, string Host, IPAddress Address);
