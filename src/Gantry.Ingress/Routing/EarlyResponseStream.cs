using System.Net.Sockets;

namespace Gantry.Ingress.Routing;

/// <summary>
/// A connection to a task that may refuse an upload, and close the connection before all of it is sent.
/// <see cref="SocketsHttpHandler"/> reads the response only after the last write, so writes to a closed connection are
/// dropped. If there is no response, the read fails instead.
/// </summary>
internal sealed class EarlyResponseStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private bool _isClosedByPeer;

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            if (!_isClosedByPeer)
                await base.WriteAsync(buffer, cancellationToken);
        }
        catch (IOException ex)
            when (ex.InnerException
                    is SocketException { SocketErrorCode: SocketError.ConnectionReset or SocketError.Shutdown }
            )
        {
            _isClosedByPeer = true;
        }
    }
}
