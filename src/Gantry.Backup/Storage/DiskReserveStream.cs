using Gantry.Model.Api;
using Gantry.Model.Files;
using Gantry.Model.Wire;

namespace Gantry.Backup.Storage;

/// <summary>Fails a backup before it fills its disk, which usually also holds the manager's database.</summary>
/// <param name="share">The part of the reserve that must stay free, up to 1.</param>
internal sealed class DiskReserveStream(Stream file, DriveInfo disk, double share) : UnseekableStream
{
    private readonly long _reserveBytes = (long)(share * DiskReserve.GetBytes(disk));

    public override bool CanRead => false;

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        disk.AvailableFreeSpace - buffer.Length >= _reserveBytes
            ? file.WriteAsync(buffer, cancellationToken)
            : throw new BackupException(
                $"The backup would leave less than {ByteSizeFormatter.Format(_reserveBytes)} free in {disk.Name}. Free some disk space, or keep fewer backups."
            );
}
