using Gantry.Model.Api;
using Gantry.Model.Wire;

namespace Gantry.Model.Files;

/// <summary>Throws <see cref="IOException"/> before a backup fills its disk, which usually also holds a database.</summary>
/// <param name="share">The part of the reserve that must stay free, up to 1.</param>
public sealed class DiskReserveStream(Stream file, DriveInfo disk, double share) : UnseekableStream
{
    private readonly long _reserveBytes = (long)(share * DiskReserve.GetBytes(disk));

    public override bool CanRead => false;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        disk.AvailableFreeSpace - buffer.Length >= _reserveBytes
            ? file.WriteAsync(buffer, cancellationToken)
            : throw new IOException(
                $"The backup would leave less than {ByteSizeFormatter.Format(_reserveBytes)} free in {disk.Name}. Free some disk space, or keep fewer backups."
            );
}
