using System.Buffers;
using System.Net.Sockets;

namespace Gantry.Wire;

/// <summary>
/// Carries a TCP connection over a stream; the client and the worker each run one end. Each direction is sent in blocks,
/// so that its end arrives as a FIN, and a broken stream as a reset.
/// </summary>
public static class PortTunnel
{
    private const int BufferBytes = 256 << 10;

    /// <summary>Returns when both directions have ended. If either fails, it throws, and disposing the socket resets it.</summary>
    public static async Task RunAsync(Socket socket, Stream tunnel, CancellationToken ct)
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task[] directions = [SendAsync(socket, tunnel, stopCts.Token), ReceiveAsync(socket, tunnel, stopCts.Token)];
        var first = await Task.WhenAny(directions);
        if (!first.IsCompletedSuccessfully)
            await stopCts.CancelAsync();
        var both = Task.WhenAll(directions);
        await both.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!both.IsCompletedSuccessfully)
            socket.Close(timeout: 0);
        await first;
        await both;
    }

    private static async Task SendAsync(Socket socket, Stream tunnel, CancellationToken ct)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(BufferBytes);
        var blocks = new ChunkedStreamWriter(tunnel);
        while (await socket.ReceiveAsync(buffer.Memory, ct) is > 0 and var count)
        {
            await blocks.WriteAsync(buffer.Memory[..count], ct);
            await tunnel.FlushAsync(ct);
        }

        await blocks.EndAsync(ct);
    }

    private static async Task ReceiveAsync(Socket socket, Stream tunnel, CancellationToken ct)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: false);
        await new ChunkedStreamReader(tunnel).CopyToAsync(connection, BufferBytes, ct);
        socket.Shutdown(SocketShutdown.Send);
    }
}
