using System.Buffers.Binary;
using Gantry.Host.Streams;

namespace Gantry.Wire;

/// <summary>Reads what a <see cref="ChunkedStreamWriter"/> sent, up to its end.</summary>
/// <exception cref="WorkerConnectionException">The stream ended earlier.</exception>
public sealed class ChunkedStreamReader(Stream stream) : UnseekableStream
{
    private int _left;
    private bool _isOver;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_left == 0 && !_isOver)
        {
            var length = new byte[sizeof(int)];
            if (
                await stream.ReadAtLeastAsync(length, length.Length, throwOnEndOfStream: false, cancellationToken)
                < length.Length
            )
                throw new WorkerConnectionException("The connection was closed before all data was received.");
            _left = BinaryPrimitives.ReadInt32BigEndian(length);
            _isOver = _left == 0;
        }

        if (_isOver || buffer.Length == 0)
            return 0;
        var read = await stream.ReadAsync(buffer[..Math.Min(buffer.Length, _left)], cancellationToken);
        if (read == 0)
            throw new WorkerConnectionException("The connection was closed before all data was received.");
        _left -= read;
        return read;
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
