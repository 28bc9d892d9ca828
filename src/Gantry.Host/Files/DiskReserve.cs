using Gantry.Model.Api;

namespace Gantry.Host.Files;

/// <summary>The free space that backups and images leave on a disk, which usually also holds the manager's database.</summary>
public static class DiskReserve
{
    /// <summary>Returns a tenth of the disk, and at most 1 GiB.</summary>
    public static long GetBytes(DriveInfo disk) => Math.Min(disk.TotalSize / 10, 1L << 30);

    /// <param name="share">The part of the reserve that must stay free, up to 1.</param>
    /// <exception cref="IOException">Writing this many bytes would leave less.</exception>
    public static void ThrowIfUsedUp(DriveInfo disk, long bytes, double share = 1)
    {
        if ((long)(share * GetBytes(disk)) is var reserve && disk.AvailableFreeSpace - bytes < reserve)
            throw new IOException(
                $"The data would leave less than {ByteSizeFormatter.Format(reserve)} free in {disk.Name}. Free some disk space, for example by keeping fewer backups."
            );
    }
}
