using System.Net;
using System.Net.Sockets;

namespace Gantry.Ingress.Hosting;

/// <summary>
/// An address on which the ingress listens. The socket stays open while the processes that answer on it change.
/// </summary>
/// <param name="Option">The option that passes the socket to a server process.</param>
internal sealed record Listener(IPEndPoint Address, string Option)
{
    public Socket? Socket { get; private set; }

    /// <returns>False if the socket was already closed.</returns>
    public bool TryClose()
    {
        if (Socket is not { } open)
            return false;
        open.Dispose();
        Socket = null;
        return true;
    }

    /// <returns>False while another process listens on the address.</returns>
    public bool TryListen(int backlog)
    {
        // A machine without IPv6 listens on all addresses that it has.
        var isEvery = Address.Address.Equals(IPAddress.IPv6Any);
        var address = isEvery && !Socket.OSSupportsIPv6 ? new IPEndPoint(IPAddress.Any, Address.Port) : Address;
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            if (address.AddressFamily == AddressFamily.InterNetworkV6)
                socket.DualMode = isEvery;
            socket.Bind(address);
            socket.Listen(backlog);
            Socket = socket;
            return true;
        }
        catch (SocketException)
        {
            socket.Dispose();
            return false;
        }
    }
}
