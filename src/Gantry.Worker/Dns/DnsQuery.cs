using System.Buffers.Binary;
using System.Globalization;

namespace Gantry.Worker.Dns;

/// <summary>A parsed DNS query (RFC 1035 4.1, RFC 6891).</summary>
/// <param name="Flags">The second 16-bit word of the header.</param>
/// <param name="Name">
/// The name in lower case, without the trailing dot; bytes that are not plain characters are written <c>\ddd</c>.
/// </param>
/// <param name="QuestionEnd">Offset in the packet where the question ends; it starts after the header.</param>
/// <param name="PayloadBytes">The largest UDP reply that the client accepts; 512 when it specifies none.</param>
internal readonly record struct DnsQuery(
    ushort Id,
    ushort Flags,
    string Name,
    ushort Type,
    ushort Class,
    int QuestionEnd,
    bool HasEdns,
    byte EdnsVersion,
    bool DnssecOk,
    int PayloadBytes
)
{
    public const int HeaderBytes = 12;
    public const int MinPayload = 512;
    public const ushort InternetClass = 1;

    private const ushort ReplyFlag = 0x8000;
    private const ushort OperationMask = 0x7800;
    private const int MaxNameBytes = 255;

    /// <summary>
    /// Parses a packet. Pure; never throws, whatever the bytes are, and never follows a compression pointer: there is
    /// nothing before the question's name to point to, and other names are only skipped.
    /// </summary>
    public static QueryParseResult Read(ReadOnlySpan<byte> packet, out DnsQuery query)
    {
        query = default;
        if (packet.Length < HeaderBytes)
            return QueryParseResult.NotAQuery;

        var flags = ReadUInt16(packet, 2);
        query = new DnsQuery(ReadUInt16(packet, 0), flags, "", 0, 0, HeaderBytes, false, 0, false, MinPayload);
        if ((flags & ReplyFlag) != 0)
            return QueryParseResult.NotAQuery;
        if ((flags & OperationMask) != 0)
            return QueryParseResult.OtherOperation;
        if (ReadUInt16(packet, 4) != 1 || !TryReadName(packet, out var name, out var end) || end + 4 > packet.Length)
            return QueryParseResult.Malformed;

        query = query with
        {
            Name = name,
            Type = ReadUInt16(packet, end),
            Class = ReadUInt16(packet, end + 2),
            QuestionEnd = end + 4,
        };
        var records = ReadUInt16(packet, 6) + ReadUInt16(packet, 8) + ReadUInt16(packet, 10);
        return TryReadEdns(packet, records, ref query) ? QueryParseResult.Query : QueryParseResult.Malformed;
    }

    /// <summary>Reads the labels of the question's name.</summary>
    private static bool TryReadName(ReadOnlySpan<byte> packet, out string name, out int end)
    {
        // Each byte becomes four characters at most.
        Span<char> text = stackalloc char[4 * MaxNameBytes];
        var length = 0;
        name = "";
        end = HeaderBytes;
        while (end < packet.Length && end - HeaderBytes < MaxNameBytes)
        {
            var labelBytes = packet[end++];
            if (labelBytes == 0)
            {
                name = new string(text[..length]);
                return true;
            }

            if (
                labelBytes > DnsNameEncoder.MaxLabel
                || end + labelBytes > packet.Length
                || end + labelBytes - HeaderBytes >= MaxNameBytes
            )
                return false;
            if (length > 0)
                text[length++] = '.';
            foreach (var value in packet.Slice(end, labelBytes))
                Append(text, ref length, value);
            end += labelBytes;
        }

        return false;
    }

    // A dot inside a label must be escaped, or "a.b" as one label could pass for another name.
    private static void Append(Span<char> text, ref int length, byte value)
    {
        if (value is > (byte)' ' and < 0x7F and not (byte)'.' and not (byte)'\\')
        {
            text[length++] = (char)(value is >= (byte)'A' and <= (byte)'Z' ? value | 0x20 : value);
            return;
        }

        text[length++] = '\\';
        value.TryFormat(text[length..], out var digits, "D3", CultureInfo.InvariantCulture);
        length += digits;
    }

    private static bool TryReadEdns(ReadOnlySpan<byte> packet, int records, ref DnsQuery query)
    {
        var index = query.QuestionEnd;
        for (; records > 0; records--)
        {
            var isRoot = index < packet.Length && packet[index] == 0;
            if (!DnsNameEncoder.TryStepOver(packet, ref index) || index + 10 > packet.Length)
                return false;

            var type = ReadUInt16(packet, index);
            var dataBytes = ReadUInt16(packet, index + 8);
            if (type == RecordType.Opt)
            {
                if (!isRoot || query.HasEdns)
                    return false;
                query = query with
                {
                    HasEdns = true,
                    PayloadBytes = Math.Max(MinPayload, (int)ReadUInt16(packet, index + 2)),
                    EdnsVersion = packet[index + 5],
                    DnssecOk = (packet[index + 6] & 0x80) != 0,
                };
            }

            index += 10 + dataBytes;
            if (index > packet.Length)
                return false;
        }

        return true;
    }

    private static ushort ReadUInt16(ReadOnlySpan<byte> packet, int index) =>
        BinaryPrimitives.ReadUInt16BigEndian(packet[index..]);
}

/// <summary>The result of parsing a packet.</summary>
internal enum QueryParseResult
{
    Query,

    /// <summary>Too short for a header, or a reply: answering a reply could start a loop between two servers.</summary>
    NotAQuery,

    /// <summary>The header is valid, but the rest is not.</summary>
    Malformed,

    /// <summary>An update, a notification or another operation that is not a query.</summary>
    OtherOperation,
}
