using System.Net;
using System.Net.Sockets;

namespace Gantry.Worker.Dns;

/// <summary>Listens on one address over UDP and TCP. Either both are bound or neither.</summary>
internal sealed class DnsSocket : IDisposable
{
    private const int SolSocket = 1;
    private const int SoReuseAddr = 2;
    private const int SoReusePort = 15;
    private const int SolIp = 0;
    private const int IpFreebind = 15;
    private const int TcpBacklog = 64;

    // A port that is free for UDP may be in use for TCP.
    private const int MaxAttempts = 20;

    private DnsSocket(Socket udp, Socket tcp)
    {
        Udp = udp;
        Tcp = tcp;
    }

    public Socket Udp { get; }

    public Socket Tcp { get; }

    /// <exception cref="SocketException">The port is in use, or we have no permission to bind it.</exception>
    public static DnsSocket Bind(IPEndPoint endpoint)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return BindOnce(endpoint);
            }
            catch (SocketException ex)
                when (endpoint.Port == 0
                    && ex.SocketErrorCode == SocketError.AddressAlreadyInUse
                    && attempt < MaxAttempts
                )
            {
                // Try another port.
            }
        }
    }

    public void Dispose()
    {
        Udp.Dispose();
        Tcp.Dispose();
    }

    private static DnsSocket BindOnce(IPEndPoint endpoint)
    {
        var udp = new Socket(endpoint.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        var tcp = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // The bridge may not exist yet, and disappears when its network is removed. A socket with IP_FREEBIND works
            // through both, so that names resolve from a container's first moment; retrying would always be late by its
            // interval.
            Set(udp, SolIp, IpFreebind);
            Set(tcp, SolIp, IpFreebind);

            // A restart must not wait for the last process's connections in TIME_WAIT. Set directly, because .NET's
            // ReuseAddress also sets SO_REUSEPORT, which would silently let two servers share a port. UDP has no
            // TIME_WAIT, and there SO_REUSEADDR would allow just that sharing.
            Set(tcp, SolSocket, SoReuseAddr);

            // The worker and its fallback overlap on the addresses of containers. The UDP socket that was bound last gets all
            // queries. Another resolver on the port is still noticed, by TCP.
            if (endpoint.Port == DnsSettings.StandardPort && !IPAddress.IsLoopback(endpoint.Address))
            {
                Set(udp, SolSocket, SoReuseAddr);
                Set(tcp, SolSocket, SoReusePort);
            }

            udp.Bind(endpoint);
            tcp.Bind(udp.LocalEndPoint!);
            tcp.Listen(TcpBacklog);
            return new DnsSocket(udp, tcp);
        }
        catch
        {
            udp.Dispose();
            tcp.Dispose();
            throw;
        }
    }

    private static void Set(Socket socket, int level, int option) =>
        socket.SetRawSocketOption(level, option, BitConverter.GetBytes(1));
}
