using Gantry.Host.Streams;

namespace Gantry.Cli.Client;

/// <summary>Reads another stream up to a maximum length, then throws.</summary>
internal sealed class LengthLimitedStream(Stream inner, long maxLength) : UnseekableStream
{
    private long _read;

    public override bool CanWrite => false;

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = await inner.ReadAsync(buffer, cancellationToken);
        _read += count;
        return _read <= maxLength ? count : throw new IOException($"the response is longer than {maxLength} bytes");
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();
}
