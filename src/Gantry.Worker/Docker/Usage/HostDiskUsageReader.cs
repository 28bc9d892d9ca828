namespace Gantry.Worker.Docker.Usage;

/// <summary>Measures how full a disk is.</summary>
internal static class HostDiskUsageReader
{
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
        var disk = new DriveInfo(folder);
        var used = disk.TotalSize - disk.TotalFreeSpace;
        return used + disk.AvailableFreeSpace > 0 ? (double)used / (used + disk.AvailableFreeSpace) : null;
    }
}
