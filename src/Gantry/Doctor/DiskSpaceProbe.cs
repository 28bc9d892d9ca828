namespace Gantry.Doctor;

/// <summary>Measures the free space of a folder's disk.</summary>
internal static class DiskSpaceProbe
{
    /// <param name="folder">If it does not exist yet, its nearest existing parent is used.</param>
    /// <returns>Null if unknown.</returns>
    public static DiskSpaceProbeResult? Read(string description, string folder)
    {
        var there = folder;
        while (!Directory.Exists(there) && Path.GetDirectoryName(there) is { } parent)
            there = parent;
        try
        {
            var disk = new DriveInfo(there);
            return new DiskSpaceProbeResult(description, folder, disk.TotalSize, disk.AvailableFreeSpace);
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
