using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Model.Networks;
using Gantry.Model.Tasks;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.Worker.Networking;

/// <summary>Lists and deletes the flows that the kernel tracks, over netlink: the tool <c>conntrack</c> is rarely installed.</summary>
internal static class ConntrackTable
{
    private const int NetlinkFamily = 16;
    private const int RawCloseOnExec = 3 | 0x80000;
    private const int Netfilter = 12;
    private const int TimeoutMilliseconds = 2_000;

    // The kernel splits a dump into parts of at most 32 KB.
    private const int PartBytes = 65_536;

    /// <returns>The number of deleted flows.</returns>
    /// <exception cref="NetworkingException">The kernel did not respond.</exception>
    public static int Forget(Predicate<NetworkFlow> isStale)
    {
        try
        {
            using var socket = Open();
            var stale = List(socket, isStale);
            var buffer = new byte[PartBytes];
            foreach (var flow in stale)
            {
                socket.Send(ConntrackMessageCodec.Forget(flow));

                // The reply is "no such entry" if the flow ended meanwhile, which is fine.
                socket.Receive(buffer);
            }

            return stale.Count;
        }
        catch (SocketException e)
        {
            throw new NetworkingException(
                $"Cannot read the connection tracking table of the kernel: {e.Message}. Clients may still send traffic to replicas that have stopped.", e);
        }
    }

    /// <summary>
    /// Forgets the TCP connections to a container that have ended, before the engine does it. The kernel keeps each for two
    /// minutes. The engine deletes them by the client's address and port once the container has stopped, and so cuts the new
    /// connection of a client that was given the same port again: one in some ten thousand while a busy service is updated.
    /// </summary>
    /// <param name="container">It must not get new connections any more.</param>
    /// <returns>
    /// Whether a client is still connecting: on a busy machine its first packet can be on its way to the container for longer than
    /// new rules take.
    /// </returns>
    public static bool ForgetEnded(IEnumerable<TaskAddress> container)
    {
        var addresses = container.Select(a => IPAddress.Parse(a.Address)).ToHashSet();
        var isConnecting = false;
        try
        {
            Forget(flow =>
            {
                if (!flow.IsRouted || !addresses.Contains(flow.Answering.Address))
                    return false;
                isConnecting |= flow.IsUnanswered;
                return flow.HasEnded;
            });
        }
        catch (NetworkingException)
        {
            // The container has to stop anyway, and the engine forgets them then.
        }

        return isConnecting;
    }

    /// <summary>Whether a client that our rules led to one of the containers waits for its first answer. False if the kernel does not tell.</summary>
    public static bool IsAnyConnecting(IReadOnlySet<IPAddress> containers)
    {
        try
        {
            using var socket = Open();
            return List(socket, flow => flow is { IsRouted: true, IsUnanswered: true } && containers.Contains(flow.Answering.Address)).Count > 0;
        }
        catch (Exception silent) when (silent is SocketException or NetworkingException)
        {
            return false;
        }
    }

    private static List<NetworkFlow> List(Socket socket, Predicate<NetworkFlow> isWanted)
    {
        var flows = new List<NetworkFlow>();
        var buffer = new byte[PartBytes];
        socket.Send(ConntrackMessageCodec.DumpAll());
        while (true)
        {
            ReadOnlySpan<byte> part = buffer.AsSpan(0, socket.Receive(buffer));
            while (part.Length >= ConntrackMessageCodec.HeaderBytes)
            {
                var length = (int)MemoryMarshal.Read<uint>(part);
                var type = MemoryMarshal.Read<ushort>(part[4..]);
                if (type is ConntrackMessageCodec.Done or ConntrackMessageCodec.Error || length > part.Length || length == 0)
                    return flows;
                if (ConntrackMessageCodec.ReadFlow(part[..length]) is { } flow && isWanted(flow))
                    flows.Add(flow);
                part = part[Math.Min(part.Length, (length + 3) & ~3)..];
            }
        }
    }

    private static Socket Open()
    {
        // .NET has no name for this address family, but accepts a socket of any.
        var descriptor = OpenSocket(NetlinkFamily, RawCloseOnExec, Netfilter);
        if (descriptor < 0)
            throw new NetworkingException($"socket(AF_NETLINK) failed with error {Marshal.GetLastPInvokeError()}.");
        return new Socket(new SafeSocketHandle(descriptor, ownsHandle: true)) { ReceiveTimeout = TimeoutMilliseconds };
    }

    [DllImport("libc", EntryPoint = "socket", SetLastError = true)]
    private static extern int OpenSocket(int family, int type, int protocol);
}

/// <summary>A TCP connection or UDP flow in the kernel's connection tracking.</summary>
/// <param name="Destination">The address to which the client sends.</param>
/// <param name="Answering">The address that replies: the backend if the flow was translated, else the destination itself.</param>
/// <param name="Reply">
/// The kernel's raw bytes for the direction of the answers; they identify the flow when it is deleted. Those of the client's
/// direction would not: a client may have opened a new flow from the same port to another backend meanwhile.
/// </param>
internal sealed record NetworkFlow(PortProtocol Protocol, IPEndPoint Destination, IPEndPoint Answering, uint Mark, byte[] Reply)
{
    /// <summary>Whether both sides have closed a TCP connection.</summary>
    public bool HasEnded { get; init; }

    /// <summary>Whether a TCP connection was asked for and not answered yet.</summary>
    public bool IsUnanswered { get; init; }

    /// <summary>Whether a published port or a virtual address of Gantry leads it.</summary>
    public bool IsRouted => (Mark & NftablesScriptBuilder.Mark) != 0;

    /// <summary>
    /// Whether the UDP flow over IPv4 goes to a different place than a new flow would. Rules apply only to a flow's first packet, and
    /// a UDP flow ends only by silence, so a client that keeps sending would stay with a dead replica, or with no
    /// backend if it started before the port was published. Pure.
    /// </summary>
    /// <param name="isLocal">Whether an address belongs to this host.</param>
    public bool IsStale(DesiredNftablesRuleset routes, Func<IPAddress, bool> isLocal)
    {
        var route = routes.Routes.Where(r => r.Protocol == PortProtocol.Udp && r.Port == Destination.Port)
            .OrderBy(r => r.HostIp is null)
            .FirstOrDefault(r => r.HostIp is null || r.HostIp.Equals(Destination.Address));

        // A service that is removed and deployed again may get the same address.
        if ((Mark & ServiceVirtualAddresses.Mark) != 0)
            return routes.Virtual.All.FirstOrDefault(v => v.Address.Equals(Destination.Address)) is { } service ? !service.Backends.Contains(Answering.Address) : IsInCluster(routes);

        // Between nodes, containers call each other directly.
        if (IsRouted && Answering.Equals(Destination))
            return false;

        if (IsRouted)
            return IsInCluster(routes) && route?.Backends.Contains(Answering) != true;
        return route is { Backends.Count: > 0 } && Answering.Equals(Destination) && isLocal(Destination.Address);
    }

    // Other Gantry servers on this machine use the same mark.
    private bool IsInCluster(DesiredNftablesRuleset routes) =>
        routes.ContainerSubnets.Any(s => s.Contains(Answering.Address))
        || routes.Mesh?.Plan.Others.SelectMany(MeshConfig.RangesOf).Any(range => IPNetwork.Parse(range).Contains(Answering.Address)) == true;
}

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
    private const ushort Request = 1;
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

    public static byte[] DumpAll() => Message(Get, Request | Dump, AnyFamily, []);

    public static byte[] Forget(NetworkFlow flow)
    {
        var attribute = new byte[4 + flow.Reply.Length];
        MemoryMarshal.Write(attribute, (ushort)attribute.Length);
        MemoryMarshal.Write(attribute.AsSpan(2), (ushort)(TupleReply | Nested));
        flow.Reply.CopyTo(attribute, 4);
        return Message(Delete, Request | Acknowledge, flow.Destination.Address.IsIpv6() ? Ipv6 : Ipv4, attribute);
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
        if (ProtocolOf(original) is not { } protocol || ProtocolOf(reply) != protocol)
            return null;
        var isIpv6 = message[HeaderBytes] == Ipv6;
        return new NetworkFlow(
            protocol,
            End(original, addressAttribute: isIpv6 ? (ushort)4 : (ushort)2, portAttribute: 3),
            End(reply, addressAttribute: isIpv6 ? (ushort)3 : (ushort)1, portAttribute: 2),
            mark.Length >= 4 ? BinaryPrimitives.ReadUInt32BigEndian(mark) : 0,
            reply.ToArray())
        {
            HasEnded = state is [TimeWait or Close, ..],
            IsUnanswered = state is [SynSent, ..],
        };
    }

    // CTA_TUPLE_PROTO is 2, CTA_PROTO_NUM in it 1.
    private static PortProtocol? ProtocolOf(ReadOnlySpan<byte> tuple) => Find(Find(tuple, 2), 1) switch
    {
        [Tcp, ..] => PortProtocol.Tcp,
        [Udp, ..] => PortProtocol.Udp,
        _ => null,
    };

    // CTA_TUPLE_IP is 1, with source 1 and destination 2, in IPv6 3 and 4; CTA_TUPLE_PROTO is 2, with source port 2, destination port 3.
    private static IPEndPoint End(ReadOnlySpan<byte> tuple, ushort addressAttribute, ushort portAttribute) => new(
        new IPAddress(Find(Find(tuple, 1), addressAttribute)),
        BinaryPrimitives.ReadUInt16BigEndian(Find(Find(tuple, 2), portAttribute)));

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

    private static byte[] Message(ushort type, ushort flags, byte family, ReadOnlySpan<byte> attributes)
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
