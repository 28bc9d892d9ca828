using System.Buffers.Binary;
using System.Net;
using System.Text;
using Gantry.Worker.Dns;

namespace Gantry.Testing.Dns;

/// <summary>Writes questions and reads replies, as a client would.</summary>
internal static class DnsPackets
{
    public static byte[] Question(
        string name,
        ushort type = RecordType.A,
        ushort id = 7,
        int? edns = null,
        byte version = 0
    )
    {
        var bytes = new List<byte>([
            (byte)(id >> 8),
            (byte)id,
            1,
            0,
            0,
            1,
            0,
            0,
            0,
            0,
            0,
            (byte)(edns is null ? 0 : 1),
        ]);
        AddName(bytes, name);
        bytes.AddRange([(byte)(type >> 8), (byte)type, 0, 1]);
        if (edns is { } size)
            bytes.AddRange([0, 0, 41, (byte)(size >> 8), (byte)size, 0, version, 0, 0, 0, 0]);
        return [.. bytes];
    }

    /// <summary>An upstream's reply to a question: its own bytes, with one address behind.</summary>
    public static byte[] Answer(byte[] question, IPAddress address, int times = 1)
    {
        var end = Read(question).QuestionEnd;
        var bytes = question[..end].ToList();
        for (var i = 0; i < times; i++)
            bytes.AddRange([0xC0, 0x0C, 0, 1, 0, 1, 0, 0, 0, 60, 0, 4, .. address.GetAddressBytes()]);
        var reply = bytes.ToArray();
        reply[2] |= 0x80;
        BinaryPrimitives.WriteUInt16BigEndian(reply.AsSpan(6), (ushort)times);
        BinaryPrimitives.WriteUInt16BigEndian(reply.AsSpan(10), 0);
        return reply;
    }

    public static DnsQuery Read(byte[] packet)
    {
        Assert.Equal(QueryParseResult.Query, DnsQuery.Read(packet, out var query));
        return query;
    }

    public static DnsReplyText ReadReply(ReadOnlySpan<byte> packet)
    {
        var index = 12;
        var name = ReadName(packet, ref index);
        index += 4;
        var answers = ReadRecords(packet, ref index, BinaryPrimitives.ReadUInt16BigEndian(packet[6..]));
        var authorities = BinaryPrimitives.ReadUInt16BigEndian(packet[8..]);
        ReadRecords(packet, ref index, authorities);
        var additional = ReadRecords(packet, ref index, BinaryPrimitives.ReadUInt16BigEndian(packet[10..]));
        Assert.Equal(packet.Length, index);
        return new DnsReplyText(
            BinaryPrimitives.ReadUInt16BigEndian(packet),
            name,
            (ResponseCode)(packet[3] & 0xF),
            (packet[2] & 2) != 0,
            [.. answers.Select(a => a.Text)],
            authorities,
            [.. additional.Where(a => a.Type != RecordType.Opt).Select(a => $"{a.Owner} {a.Text}")]
        );
    }

    private static List<(string Owner, ushort Type, string Text)> ReadRecords(
        ReadOnlySpan<byte> packet,
        ref int index,
        int count
    )
    {
        var records = new List<(string, ushort, string)>();
        for (; count > 0; count--)
        {
            var owner = ReadName(packet, ref index);
            var type = BinaryPrimitives.ReadUInt16BigEndian(packet[index..]);
            var bytes = BinaryPrimitives.ReadUInt16BigEndian(packet[(index + 8)..]);
            index += 10;
            records.Add((owner, type, ReadData(packet, index, bytes, type)));
            index += bytes;
        }

        return records;
    }

    private static string ReadData(ReadOnlySpan<byte> packet, int index, int bytes, ushort type)
    {
        if (type is RecordType.A or RecordType.Aaaa)
            return new IPAddress(packet.Slice(index, bytes)).ToString();
        if (type is not (RecordType.Ptr or RecordType.Srv))
            return $"{bytes} bytes";
        var port = type == RecordType.Srv ? $"{BinaryPrimitives.ReadUInt16BigEndian(packet[(index + 4)..])} " : "";
        index += type == RecordType.Srv ? 6 : 0;
        return port + ReadName(packet, ref index);
    }

    private static void AddName(List<byte> bytes, string name)
    {
        foreach (var label in name.Split('.', StringSplitOptions.RemoveEmptyEntries))
            bytes.AddRange([(byte)label.Length, .. Encoding.ASCII.GetBytes(label)]);
        bytes.Add(0);
    }

    private static string ReadName(ReadOnlySpan<byte> packet, ref int index)
    {
        var labels = new List<string>();
        while (packet[index] != 0)
        {
            if (packet[index] >= 0xC0)
            {
                int target = packet[index + 1];
                index += 2;
                labels.Add(ReadName(packet, ref target));
                return string.Join('.', labels);
            }

            labels.Add(Encoding.ASCII.GetString(packet.Slice(index + 1, packet[index])));
            index += 1 + packet[index];
        }

        index++;
        return string.Join('.', labels);
    }
}
