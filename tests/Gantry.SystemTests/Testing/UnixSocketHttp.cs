using System.Net.Sockets;

namespace Gantry.SystemTests.Testing;

/// <summary>HTTP over a unix socket.</summary>
internal static class UnixSocketHttp
{
    /// <summary>Creates a handler that connects to this socket regardless of the host in the URL.</summary>
    public static SocketsHttpHandler CreateHandler(string socketPath) =>
        new()
        {
            UseProxy = false,
            ConnectCallback = async (_, ct) =>
            {
                var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                try
                {
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(socketPath), ct);
                    return new NetworkStream(socket, ownsSocket: true);
                }
                catch
                {
                    socket.Dispose();
                    throw;
                }
            },
        };
}
