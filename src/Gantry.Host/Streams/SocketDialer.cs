using System.Net;
using System.Net.Sockets;

namespace Gantry.Host.Streams;

/// <summary>Opens streams that own their socket. Both methods throw <see cref="SocketException"/> if nobody answers.</summary>
public static class SocketDialer
{
    /// <exception cref="ArgumentOutOfRangeException">The path is too long for a socket.</exception>
    public static ValueTask<Stream> ConnectUnixAsync(string path, CancellationToken ct) =>
        ConnectAsync(
            new UnixDomainSocketEndPoint(path),
            new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified),
            ct
        );

    public static ValueTask<Stream> ConnectTcpAsync(EndPoint endpoint, CancellationToken ct) =>
        ConnectAsync(endpoint, new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }, ct);

    private static async ValueTask<Stream> ConnectAsync(EndPoint endpoint, Socket socket, CancellationToken ct)
    {
        try
        {
            await socket.ConnectAsync(endpoint, ct);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
