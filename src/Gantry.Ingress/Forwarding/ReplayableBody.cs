using Gantry.Host.Streams;

namespace Gantry.Ingress.Forwarding;

/// <summary>Passes a request body on as it arrives, and keeps a copy for another attempt.</summary>
/// <param name="length">The total length of the body, in bytes.</param>
internal sealed class ReplayableBody(Stream body, int length) : UnseekableStream
{
    private readonly byte[] _copy = new byte[length];
    private int _received;
    private int _position;

    public override bool CanWrite => false;

    public void Rewind() => _position = 0;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_position == _received && _received < length)
            _received += await body.ReadAsync(_copy.AsMemory(_received), cancellationToken);
        var count = Math.Min(buffer.Length, _received - _position);
        _copy.AsMemory(_position, count).CopyTo(buffer);
        _position += count;
        return count;
    }
}
