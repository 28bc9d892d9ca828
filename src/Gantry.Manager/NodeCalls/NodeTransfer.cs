using System.Net.WebSockets;
using Gantry.Host.Streams;
using Gantry.Model.NodeOperations;
using Gantry.Wire;

namespace Gantry.Manager.NodeCalls;

/// <summary>
/// Relays an image, a volume or a binary to or from a worker. A lost connection is a transient
/// <see cref="NodeOperationException"/> that names the node, so a copy between two nodes says which one failed.
/// </summary>
internal sealed class NodeTransfer(Stream stream, string node, TimeProvider time) : UnseekableStream
{
    private static readonly TimeSpan ClientCloseTimeout = TimeSpan.FromSeconds(5);

    public string NodeName => node;

    /// <summary>Sends content of any length, and returns the worker's result.</summary>
    /// <param name="write">Writes the content. If it throws, the worker sees the content as incomplete.</param>
    public async Task<T> SendAsync<T>(Func<Stream, CancellationToken, Task> write, CancellationToken ct)
    {
        T result = default!;
        await RelayAsync(
            async token =>
            {
                var content = new ChunkedStreamWriter(this);
                await write(content, token);
                await content.EndAsync(token);
            },
            async token => result = await this.ReadMessageAsync<T>(token),
            linger: TimeSpan.Zero,
            ct
        );
        return result;
    }

    /// <summary>Passes on what a client sends, and then closes its socket.</summary>
    /// <param name="respond">Passes the worker's answers to the client. Cancelled if the client leaves.</param>
    public async Task ForwardAsync(
        WebSocket socket,
        Func<Stream, CancellationToken, Task> respond,
        CancellationToken ct
    )
    {
        await using var client = WebSocketStream.Create(socket, WebSocketMessageType.Binary);
        try
        {
            // Cancelling the read at once would abort the socket, and with it the last answer.
            await RelayAsync(
                async token =>
                {
                    await client.CopyToAsync(this, token);
                    throw new WebSocketException(WebSocketError.ConnectionClosedPrematurely);
                },
                token => respond(client, token),
                ClientCloseTimeout,
                ct
            );
            await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
        }
        catch (WebSocketException)
        {
            // The client has left, so nobody can be told.
        }
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            // Messages and content mark their own ends, so no reader gets as far as the end of the stream.
            var count = await stream.ReadAsync(buffer, cancellationToken);
            return count > 0 || buffer.IsEmpty ? count : throw new EndOfStreamException();
        }
        catch (Exception ex) when (IsLoss(ex))
        {
            throw CreateFailure(ex);
        }
    }

    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        try
        {
            await stream.WriteAsync(buffer, cancellationToken);
            await stream.FlushAsync(cancellationToken);
        }
        catch (Exception ex) when (IsLoss(ex))
        {
            throw CreateFailure(ex);
        }
    }

    protected override void Dispose(bool disposing)
    {
        stream.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Sends and receives at the same time, because a worker may report a full disk before it has everything.</summary>
    /// <param name="linger">How long one direction may go on after the other has ended early.</param>
    private async Task RelayAsync(
        Func<CancellationToken, Task> send,
        Func<CancellationToken, Task> receive,
        TimeSpan linger,
        CancellationToken ct
    )
    {
        using var stopCts = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var (receiving, sending) = (receive(stopCts.Token), send(stopCts.Token));
        var both = Task.WhenAll(sending, receiving);
        await Task.WhenAny(sending, receiving);
        if (!sending.IsCompletedSuccessfully)
        {
            await Task.WhenAny(both, Task.Delay(linger, time, stopCts.Token));
            await stopCts.CancelAsync();
        }

        await both.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await (receiving.IsCanceled && sending.IsFaulted ? sending : receiving);
    }

    private static bool IsLoss(Exception ex) =>
        ex is WorkerConnectionException or IOException or InvalidOperationException;

    private NodeOperationException CreateFailure(Exception cause) =>
        new($"The connection to node {node} was lost.", cause) { IsTransient = true };
}
