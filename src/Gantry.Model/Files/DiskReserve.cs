namespace Gantry.Model.Files;

/// <summary>The free space that backups and images leave on a disk, which usually also holds the manager's database.</summary>
public static class DiskReserve
{
    /// <summary>Returns a tenth of the disk, and at most 1 GiB.</summary>
    public static long GetBytes(DriveInfo disk) => Math.Min(disk.TotalSize / 10, 1L << 30);
}
