using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gantry.Model.Tasks;

namespace Gantry.Worker.Networking;

/// <summary>
/// Lists and deletes the flows that the kernel tracks, over netlink: the tool <c>conntrack</c> is rarely installed.
/// </summary>
internal static class ConntrackTable
{
    private const int NetlinkFamily = 16;
    private const int RawCloseOnExec = 3 | 0x80000;
    private const int Netfilter = 12;
    private const int TimeoutMilliseconds = 2_000;

    // The kernel splits a dump into parts of at most 32 KB.
    private const int PartBytes = 65_536;

    /// <param name="family">The IP version of the flows to check; unspecified for both.</param>
    /// <returns>The number of deleted flows.</returns>
    /// <exception cref="NetworkingException">The kernel did not respond.</exception>
    public static int Forget(AddressFamily family, Predicate<NetworkFlow> isStale)
    {
        try
        {
            using var socket = OpenNetfilterSocket();
            var stale = List(socket, family, isStale);
            var buffer = new byte[PartBytes];
            foreach (var flow in stale)
            {
                socket.Send(ConntrackMessageCodec.Forget(flow));

                // The reply is "no such entry" if the flow ended meanwhile, which is fine.
                socket.Receive(buffer);
            }

            return stale.Count;
        }
        catch (SocketException ex)
        {
            throw new NetworkingException(
                $"Cannot read the connection tracking table of the kernel: {ex.Message}. Clients may still send traffic to replicas that have stopped.",
                ex
            );
        }
    }

    /// <summary>
    /// Forgets the TCP connections to a container that have ended, before the engine does it. The kernel keeps each for
    /// two minutes. The engine deletes them by the client's address and port once the container has stopped, and so
    /// cuts the new connection of a client that was given the same port again: one in some ten thousand while a busy
    /// service is updated.
    /// </summary>
    /// <param name="container">A container that must no longer receive new connections.</param>
    /// <returns>
    /// Whether a client is still connecting: on a busy machine its first packet can be on its way to the container for
    /// longer than new rules take.
    /// </returns>
    public static bool ForgetEnded(IEnumerable<TaskAddress> container)
    {
        var addresses = container.Select(a => IPAddress.Parse(a.Address)).ToHashSet();
        var isConnecting = false;
        try
        {
            Forget(AddressFamily.Unspecified, flow =>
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

    /// <summary>
    /// Whether a client routed to one of the containers is waiting for its first reply. False if the kernel does not
    /// provide this information.
    /// </summary>
    public static bool IsAnyConnecting(IReadOnlySet<IPAddress> containers)
    {
        try
        {
            using var socket = OpenNetfilterSocket();
            return List(socket, AddressFamily.Unspecified, flow => flow.IsConnectingTo(containers)).Count > 0;
        }
        catch (Exception ex) when (ex is SocketException or NetworkingException)
        {
            return false;
        }
    }

    /// <summary>
    /// Forgets the clients that still wait for one of the containers. Rules apply only to a flow's first packet, so each
    /// retransmission would go to the same container, until the client gives up after two minutes.
    /// </summary>
    public static void ForgetConnecting(IReadOnlySet<IPAddress> containers)
    {
        try
        {
            Forget(AddressFamily.Unspecified, flow => flow.IsConnectingTo(containers));
        }
        catch (NetworkingException)
        {
            // The clients time out instead.
        }
    }

    private static List<NetworkFlow> List(Socket socket, AddressFamily family, Predicate<NetworkFlow> isWanted)
    {
        var flows = new List<NetworkFlow>();
        var buffer = new byte[PartBytes];
        socket.Send(ConntrackMessageCodec.List(family));
        while (true)
        {
            ReadOnlySpan<byte> part = buffer.AsSpan(0, socket.Receive(buffer));
            while (part.Length >= ConntrackMessageCodec.HeaderBytes)
            {
                var length = (int)MemoryMarshal.Read<uint>(part);
                var type = MemoryMarshal.Read<ushort>(part[4..]);
                if (
                    type is ConntrackMessageCodec.Done or ConntrackMessageCodec.Error
                    || length > part.Length
                    || length == 0
                )
                    return flows;
                if (ConntrackMessageCodec.ReadFlow(part[..length]) is { } flow && isWanted(flow))
                    flows.Add(flow);
                part = part[Math.Min(part.Length, (length + 3) & ~3)..];
            }
        }
    }

    public static Socket OpenNetfilterSocket()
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
