using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Docker.Usage;

/// <summary>Measures how full a disk is.</summary>
internal static class HostDiskUsageReader
{
    /// <summary>Returns the size without the blocks that are reserved for root, so that shares equal those of <c>df</c>.</summary>
    /// <param name="folder">Any folder on the disk.</param>
    public static long GetUsableBytes(string folder) => GetUsedBytes(folder) + new DriveInfo(folder).AvailableFreeSpace;

    /// <param name="folder">Any folder on the disk.</param>
    public static long GetUsedBytes(string folder)
    {
        var disk = new DriveInfo(folder);
        return disk.TotalSize - disk.TotalFreeSpace;
    }

    /// <returns>From 0 to 1; null if less than half of the inodes are used, or the file system has no fixed number.</returns>
    public static double? FindHighInodeShare(string folder) =>
        CountInodes(folder) is var (total, free) && 1 - ((double)free / total) is >= 0.5 and var share
            ? Math.Round(share, 2)
            : null;

    /// <returns>Null if the file system has no fixed number of inodes.</returns>
    public static (long Total, long Free)? CountInodes(string folder)
    {
        // source: statfs(2), f_files and f_ffree
        Span<long> status = stackalloc long[16];
        return LibC.GetFileSystemStatus(folder, status) < 0 || status[5] <= 0 ? null : (status[5], status[6]);
    }

    /// <param name="folder">
    /// Any folder on the disk. Null, or a folder that does not exist (an engine elsewhere), gives null.
    /// </param>
    /// <returns>The used share, from 0 to 1, of the space available to users other than root, or of the inodes.</returns>
    public static double? GetUsedShare(string? folder)
    {
        if (folder is null || !Directory.Exists(folder))
            return null;
        return GetUsableBytes(folder) is > 0 and var size
            ? Math.Max((double)GetUsedBytes(folder) / size, FindHighInodeShare(folder) ?? 0)
            : null;
    }
}
