using System.Buffers;
using System.Buffers.Binary;
using Gantry.Model.Api;

namespace Gantry.Wire;

/// <summary>
/// One frame of an exec stream: one byte for the channel, four for the length (big-endian), then the data.
/// </summary>
public readonly record struct ExecFrame(ExecChannel Channel, ReadOnlyMemory<byte> Payload)
{
    private const int HeaderLength = 5;

    /// <summary>Larger frames are refused as a protocol error.</summary>
    private const int MaxPayload = 1 << 20;

    public async ValueTask WriteToAsync(Stream stream, CancellationToken ct)
    {
        using var buffer = MemoryPool<byte>.Shared.Rent(HeaderLength + Payload.Length);
        var bytes = buffer.Memory[..(HeaderLength + Payload.Length)];
        bytes.Span[0] = (byte)Channel;
        BinaryPrimitives.WriteInt32BigEndian(bytes.Span[1..], Payload.Length);
        Payload.CopyTo(bytes[HeaderLength..]);
        await stream.WriteAsync(bytes, ct);
        await stream.FlushAsync(ct);
    }

    /// <returns>Null when the stream ended between two frames.</returns>
    public static async ValueTask<ExecFrame?> ReadFromAsync(Stream stream, CancellationToken ct)
    {
        var header = new byte[HeaderLength];
        var read = await stream.ReadAtLeastAsync(header, HeaderLength, throwOnEndOfStream: false, ct);
        if (read == 0)
            return null;
        if (read < HeaderLength)
            throw new WorkerConnectionException("The exec stream ended in the middle of a frame.");

        var length = BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1));
        if (length is < 0 or > MaxPayload)
            throw new WorkerConnectionException(
                $"The exec stream contains a frame of {length} bytes, which exceeds the limit of {MaxPayload}."
            );
        var payload = GC.AllocateUninitializedArray<byte>(length);
        await stream.ReadExactlyAsync(payload, ct);
        return new ExecFrame((ExecChannel)header[0], payload);
    }
}

/// <summary>The channel of an exec stream frame. The numbers are part of the protocol.</summary>
public enum ExecChannel
{
    Stdin = 0,
    Stdout = 1,
    Stderr = 2,

    /// <summary>An <see cref="ExecControlMessage"/> as JSON.</summary>
    Control = 3,
}
