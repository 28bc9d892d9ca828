using System.Buffers;
using System.Net.WebSockets;
using System.Text.Json;
using Gantry.Model.Api;
using Gantry.Wire;

namespace Gantry.Manager.Features.Apps.Tasks;

/// <summary>The two ends of one exec session: input from the client, output from the worker.</summary>
internal sealed class ExecStreamPair(WebSocket socket, Stream worker)
{
    private const int MaxMessageBytes = 1 << 20;
    private const int ChunkBytes = 64 << 10;

    /// <summary>Whether the client has asked for the container's own process.</summary>
    public bool IsAttached { get; private set; }

    /// <summary>Returns when the client has disconnected, or has sent data that violates the protocol.</summary>
    /// <param name="admit">
    /// Awaited before the worker learns of the command. Returns why it must not run, or null.
    /// </param>
    public async Task RelayInputAsync(Func<ExecRequest, Task<string?>> admit, CancellationToken ct)
    {
        var message = new ArrayBufferWriter<byte>(ChunkBytes);
        try
        {
            while (true)
            {
                message.ResetWrittenCount();
                var type = await ReceiveAsync(message, ct);
                if (type == WebSocketMessageType.Close)
                    return;
                if (message.WrittenCount == 0)
                    continue;
                var request = type == WebSocketMessageType.Text ? ParseRequest(message.WrittenSpan) : null;
                // An attach without a command runs nothing, so it needs no further check and leaves no event.
                if (request is { Attach: true, Command.Count: 0 })
                    IsAttached = true;
                else if (request is not null && await admit(request) is { } rejection)
                {
                    await SendErrorAsync(rejection, ct);
                    continue;
                }

                var frame =
                    type == WebSocketMessageType.Text
                        ? new ExecFrame(ExecChannel.Control, message.WrittenMemory)
                        : new ExecFrame(ExecChannel.Stdin, message.WrittenMemory[1..]);
                if (type == WebSocketMessageType.Text || message.WrittenSpan[0] == (byte)ExecChannel.Stdin)
                    await frame.WriteToAsync(worker, ct);
            }
        }
        catch (Exception ex) when (ex is WebSocketException or JsonException)
        {
            // The client disconnected without closing the WebSocket, or is not a Gantry client.
        }
    }

    private static ExecRequest? ParseRequest(ReadOnlySpan<byte> message) =>
        JsonSerializer.Deserialize(message, ApiJsonContext.Default.ExecControlMessage)?.Start;

    private Task SendErrorAsync(string error, CancellationToken ct) =>
        socket.SendAsync(
            JsonSerializer.SerializeToUtf8Bytes(
                new ExecControlMessage(Error: error),
                ApiJsonContext.Default.ExecControlMessage
            ),
            WebSocketMessageType.Text,
            endOfMessage: true,
            ct
        );

    private async Task<WebSocketMessageType> ReceiveAsync(ArrayBufferWriter<byte> message, CancellationToken ct)
    {
        while (true)
        {
            var part = await socket.ReceiveAsync(message.GetMemory(ChunkBytes), ct);
            message.Advance(part.Count);
            if (part.MessageType == WebSocketMessageType.Close || part.EndOfMessage)
                return part.MessageType;
            if (message.WrittenCount > MaxMessageBytes)
                throw new WebSocketException(
                    WebSocketError.InvalidMessageType,
                    $"Message larger than {MaxMessageBytes} bytes."
                );
        }
    }

    /// <summary>Returns when the command has ended, after sending its exit code or why there is none.</summary>
    public async Task RelayOutputAsync(CancellationToken ct)
    {
        var isEnded = false;
        while (!isEnded && await ReadFrameAsync(ct) is { } frame)
        {
            if (frame.Channel == ExecChannel.Control)
            {
                await socket.SendAsync(frame.Payload, WebSocketMessageType.Text, endOfMessage: true, ct);
                isEnded =
                    JsonSerializer.Deserialize(frame.Payload.Span, ApiJsonContext.Default.ExecControlMessage)
                        is { ExitCode: not null }
                            or { Error: not null };
                continue;
            }

            using var buffer = MemoryPool<byte>.Shared.Rent(frame.Payload.Length + 1);
            buffer.Memory.Span[0] = (byte)frame.Channel;
            frame.Payload.CopyTo(buffer.Memory[1..]);
            await socket.SendAsync(
                buffer.Memory[..(frame.Payload.Length + 1)],
                WebSocketMessageType.Binary,
                endOfMessage: true,
                ct
            );
        }

        if (!isEnded)
            await SendErrorAsync(
                "The connection to the worker was lost before the command finished; it may still be running.",
                ct
            );
    }

    private async Task<ExecFrame?> ReadFrameAsync(CancellationToken ct)
    {
        try
        {
            return await ExecFrame.ReadFromAsync(worker, ct);
        }
        catch (Exception ex) when (ex is IOException or WorkerConnectionException)
        {
            return null;
        }
    }

    public async Task CloseAsync(CancellationToken ct)
    {
        try
        {
            if (socket.State is WebSocketState.Open or WebSocketState.CloseReceived)
                await socket.CloseOutputAsync(WebSocketCloseStatus.NormalClosure, null, ct);
        }
        catch (WebSocketException)
        {
            // The client has already received everything.
        }
    }
}
