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

    /// <param name="folder">
    /// Any folder on the disk. Null, or a folder that does not exist (an engine elsewhere), gives null.
    /// </param>
    /// <returns>The used share, from 0 to 1, of the space available to users other than root.</returns>
    public static double? GetUsedShare(string? folder)
    {
        if (folder is null || !Directory.Exists(folder))
            return null;
        return GetUsableBytes(folder) is > 0 and var size ? (double)GetUsedBytes(folder) / size : null;
    }
}
