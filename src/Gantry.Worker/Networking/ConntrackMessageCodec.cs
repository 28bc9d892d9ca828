using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Model.Networks;

namespace Gantry.Worker.Networking;

/// <summary>
/// Encodes and decodes the ctnetlink messages that we need (linux/netfilter/nfnetlink_conntrack.h). Pure. Lengths and
/// types are in the machine's byte order, values in network byte order.
/// </summary>
internal static class ConntrackMessageCodec
{
    public const int HeaderBytes = 16;
    public const ushort Error = 2;
    public const ushort Done = 3;

    private const ushort Get = (1 << 8) | 1;
    private const ushort Delete = (1 << 8) | 2;
    public const ushort Request = 1;
    private const ushort Acknowledge = 4;
    private const ushort Dump = 0x300;

    // nfgenmsg: family, version, resource.
    private const int FamilyBytes = 4;
    private const byte AnyFamily = 0;
    private const byte Ipv4 = 2;
    private const byte Ipv6 = 10;

    private const ushort TupleOriginal = 1;
    private const ushort TupleReply = 2;
    private const ushort MarkAttribute = 8;
    private const ushort TypeMask = 0x3FFF;
    private const ushort Nested = 0x8000;
    private const byte Tcp = 6;
    private const byte Udp = 17;
    private const byte SynSent = 1;
    private const byte TimeWait = 7;
    private const byte Close = 8;

    public static byte[] List(AddressFamily family)
    {
        var kernelFamily =
            family == AddressFamily.InterNetwork ? Ipv4
            : family == AddressFamily.InterNetworkV6 ? Ipv6
            : AnyFamily;
        return BuildMessage(Get, Request | Dump, kernelFamily, []);
    }

    public static byte[] Forget(NetworkFlow flow)
    {
        var attribute = new byte[4 + flow.Reply.Length];
        MemoryMarshal.Write(attribute, (ushort)attribute.Length);
        MemoryMarshal.Write(attribute.AsSpan(2), (ushort)(TupleReply | Nested));
        flow.Reply.CopyTo(attribute, 4);
        return BuildMessage(Delete, Request | Acknowledge, flow.Destination.Address.IsIpv6() ? Ipv6 : Ipv4, attribute);
    }

    /// <returns>Null if the entry is not TCP or UDP over IP.</returns>
    public static NetworkFlow? ReadFlow(ReadOnlySpan<byte> message)
    {
        if (message.Length < HeaderBytes + FamilyBytes || message[HeaderBytes] is not (Ipv4 or Ipv6))
            return null;

        var attributes = message[(HeaderBytes + FamilyBytes)..];
        var original = Find(attributes, TupleOriginal);
        var reply = Find(attributes, TupleReply);
        var mark = Find(attributes, MarkAttribute);

        // CTA_PROTOINFO is 4, CTA_PROTOINFO_TCP in it 1, and CTA_PROTOINFO_TCP_STATE in that 1.
        var state = Find(Find(Find(attributes, 4), 1), 1);
        if (ReadProtocol(original) is not { } protocol || ReadProtocol(reply) != protocol)
            return null;
        var isIpv6 = message[HeaderBytes] == Ipv6;
        return new NetworkFlow(
            protocol,
            ReadEndpoint(original, addressAttribute: isIpv6 ? (ushort)4 : (ushort)2, portAttribute: 3),
            ReadEndpoint(reply, addressAttribute: isIpv6 ? (ushort)3 : (ushort)1, portAttribute: 2),
            mark.Length >= 4 ? BinaryPrimitives.ReadUInt32BigEndian(mark) : 0,
            reply.ToArray()
        )
        {
            HasEnded = state is [TimeWait or Close, ..],
            IsUnanswered = state is [SynSent, ..],
        };
    }

    // CTA_TUPLE_PROTO is 2, CTA_PROTO_NUM in it 1.
    private static PortProtocol? ReadProtocol(ReadOnlySpan<byte> tuple) =>
        Find(Find(tuple, 2), 1) switch
        {
            [Tcp, ..] => PortProtocol.Tcp,
            [Udp, ..] => PortProtocol.Udp,
            _ => null,
        };

    // CTA_TUPLE_IP is 1, with source 1 and destination 2, in IPv6 3 and 4; CTA_TUPLE_PROTO is 2, with source port 2,
    // destination port 3.
    private static IPEndPoint ReadEndpoint(ReadOnlySpan<byte> tuple, ushort addressAttribute, ushort portAttribute) =>
        new(
            new IPAddress(Find(Find(tuple, 1), addressAttribute)),
            BinaryPrimitives.ReadUInt16BigEndian(Find(Find(tuple, 2), portAttribute))
        );

    /// <returns>The attribute's value; empty if it is missing.</returns>
    private static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> attributes, ushort type)
    {
        while (attributes.Length >= 4)
        {
            var length = MemoryMarshal.Read<ushort>(attributes);
            if (length < 4 || length > attributes.Length)
                return [];
            if ((MemoryMarshal.Read<ushort>(attributes[2..]) & TypeMask) == type)
                return attributes[4..length];
            attributes = attributes[Math.Min(attributes.Length, (length + 3) & ~3)..];
        }

        return [];
    }

    public static byte[] BuildMessage(ushort type, ushort flags, byte family, ReadOnlySpan<byte> attributes)
    {
        var message = new byte[HeaderBytes + FamilyBytes + attributes.Length];
        MemoryMarshal.Write(message, (uint)message.Length);
        MemoryMarshal.Write(message.AsSpan(4), type);
        MemoryMarshal.Write(message.AsSpan(6), flags);
        message[HeaderBytes] = family;
        attributes.CopyTo(message.AsSpan(HeaderBytes + FamilyBytes));
        return message;
    }
}
