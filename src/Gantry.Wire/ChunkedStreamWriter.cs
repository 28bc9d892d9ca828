using System.Buffers;
using System.Buffers.Binary;
using Gantry.Host.Streams;

namespace Gantry.Wire;

/// <summary>
/// Sends data of unknown length in blocks, so that its end can be distinguished from a broken connection and messages
/// can follow.
/// </summary>
public sealed class ChunkedStreamWriter(Stream stream) : UnseekableStream
{
    public override async ValueTask WriteAsync(
        ReadOnlyMemory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        if (buffer.Length == 0)
            return;
        var block = ArrayPool<byte>.Shared.Rent(sizeof(int) + buffer.Length);
        try
        {
            BinaryPrimitives.WriteInt32BigEndian(block, buffer.Length);
            buffer.CopyTo(block.AsMemory(sizeof(int)));
            await stream.WriteAsync(block.AsMemory(0, sizeof(int) + buffer.Length), cancellationToken);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(block);
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    /// <summary>Marks the end of the data. Without it the reader throws.</summary>
    public async Task EndAsync(CancellationToken ct)
    {
        await stream.WriteAsync(new byte[sizeof(int)], ct);
        await stream.FlushAsync(ct);
    }
}
