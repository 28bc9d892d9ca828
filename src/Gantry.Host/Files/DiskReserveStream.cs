using Gantry.Host.Streams;

namespace Gantry.Host.Files;

/// <summary>Throws <see cref="IOException"/> before the data that passes through it fills a disk.</summary>
/// <param name="inner">A file on that disk, or the source of what is written there.</param>
/// <param name="share">The part of the reserve that must stay free, up to 1.</param>
public sealed class DiskReserveStream(Stream inner, DriveInfo disk, double share) : UnseekableStream
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        DiskReserve.ThrowIfUsedUp(disk, buffer.Length, share);
        return inner.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        DiskReserve.ThrowIfUsedUp(disk, buffer.Length, share);
        return inner.WriteAsync(buffer, cancellationToken);
    }
}
