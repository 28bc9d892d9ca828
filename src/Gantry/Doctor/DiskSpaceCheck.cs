using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.Doctor;

/// <summary>Checks free disk space. Pure.</summary>
internal static class DiskSpaceCheck
{
    private const double LowShare = 0.10;
    private const double CriticalShare = 0.02;
    private const long MinBytes = 500_000_000;

    public static DoctorCheck Evaluate(DiskSpaceProbeResult disk)
    {
        var share = disk.TotalBytes == 0 ? 0 : (double)disk.FreeBytes / disk.TotalBytes;
        var found =
            $"{ByteSizeFormatter.Format(disk.FreeBytes)} of {ByteSizeFormatter.Format(disk.TotalBytes)} free ({Math.Floor(share * 100):0} %)";
        var fix = disk.What is "engine disk" or "image disk"
            ? "Remove stopped containers and unused images with docker system prune, or enlarge the disk."
            : $"Free some space (du -xh --max-depth=2 {disk.Folder} shows the largest directories), or enlarge the disk.";
        if (share < CriticalShare || disk.FreeBytes < MinBytes)
            return DoctorCheck.Fail(disk.What, $"{disk.Folder}: {found}. Changes and image pulls will soon fail.", fix);
        return share < LowShare
            ? DoctorCheck.Warn(disk.What, $"{disk.Folder}: {found}.", fix)
            : DoctorCheck.Pass(disk.What, $"{disk.Folder}: {found}");
    }
}
