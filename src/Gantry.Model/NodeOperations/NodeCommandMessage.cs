using System.Buffers.Binary;
using System.Text.Json;

namespace Gantry.Model.NodeOperations;

/// <summary>
/// One message on the stream of a command: JSON after its length as 32 bits, big-endian. The manager sends the command.
/// The worker sends lines of output, then a result or a problem. Closing the stream cancels the command.
/// </summary>
public sealed record NodeCommandMessage
{
    private const int MaxBytes = 64 << 20;

    public NodeCommand? Command { get; init; }

    public string? Output { get; init; }

    public NodeCommandResult? Result { get; init; }

    public string? Problem { get; init; }

    /// <inheritdoc cref="NodeOperationException.IsTransient"/>
    public bool IsTransient { get; init; }

    /// <inheritdoc cref="NodeOperationException.IsRefused"/>
    public bool IsRefused { get; init; }

    /// <exception cref="IOException">The stream ended, or the message is too large.</exception>
    /// <exception cref="JsonException">The message is invalid, or from a newer version.</exception>
    public static async Task<NodeCommandMessage> ReadAsync(Stream stream, CancellationToken ct)
    {
        var header = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(header, ct);
        if (BinaryPrimitives.ReadInt32BigEndian(header) is not (> 0 and <= MaxBytes and var length))
            throw new IOException($"A message must have 1 byte to {MaxBytes >> 20} MiB.");

        var json = new byte[length];
        await stream.ReadExactlyAsync(json, ct);
        return JsonSerializer.Deserialize(json, NodeCommandJsonContext.Default.NodeCommandMessage)
            ?? throw new JsonException("The message is null.");
    }

    public async Task WriteAsync(Stream stream, CancellationToken ct)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(this, NodeCommandJsonContext.Default.NodeCommandMessage);
        byte[] frame = [.. new byte[sizeof(int)], .. json];
        BinaryPrimitives.WriteInt32BigEndian(frame, json.Length);
        await stream.WriteAsync(frame, ct);
        await stream.FlushAsync(ct);
    }
}
