using System.Net.Sockets;

namespace Gantry.ClusterTests.Testing;

/// <summary>HTTP over a unix socket.</summary>
internal static class UnixSocketHttp
{
    /// <summary>Whatever host an address names, it is this socket that is dialled.</summary>
    public static SocketsHttpHandler HandlerFor(string socketPath) =>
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
