using System.Net;
using System.Net.Sockets;
using Gantry.Worker.Session.Https;
using Microsoft.Extensions.DependencyInjection;

namespace Gantry.Nodes.Platform;

/// <summary>Connects nodes through the kernel's sockets.</summary>
internal sealed class TcpTransport(TimeProvider time) : INodeTransport
{
    public ManagerDialer Dialer { get; } = new(time);

    // Sockets are Kestrel's default.
    public void AddListenerServices(IServiceCollection services) { }

    public bool IsFree(IPEndPoint address)
    {
        using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(address);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
