using Gantry.Host.Streams;
using Gantry.Model.Nodes;

namespace Gantry.Host.Files;

/// <summary>Throws <see cref="IOException"/> before the data that passes through it fills a disk.</summary>
/// <param name="inner">A file on that disk, or the source of what is written there.</param>
public sealed class DiskReserveStream(Stream inner, DriveInfo disk, DiskBudget budget) : UnseekableStream
{
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        budget.ThrowIfExceeded(disk, buffer.Length);
        return inner.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        budget.ThrowIfExceeded(disk, buffer.Length);
        return inner.WriteAsync(buffer, cancellationToken);
    }
}
