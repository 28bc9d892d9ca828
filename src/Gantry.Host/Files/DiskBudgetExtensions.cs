using Gantry.Model.Api;
using Gantry.Model.Nodes;

namespace Gantry.Host.Files;

/// <summary>Applies a <see cref="DiskBudget"/> to a disk of this machine.</summary>
public static class DiskBudgetExtensions
{
    public const string DeployAdvice =
        "Free some disk space on that node, or enlarge its disk. 'gantry image prune' removes unused images, and 'gantry volume ls' shows copies that 'gantry volume rm' removes.";

    /// <summary>Returns how many bytes may still be written; negative if the reserve is in use already.</summary>
    public static long GetRoom(this DiskBudget budget, DriveInfo disk) =>
        disk.AvailableFreeSpace - budget.GetReserve(disk.TotalSize);

    /// <exception cref="IOException">This many bytes do not fit.</exception>
    public static void ThrowIfExceeded(this DiskBudget budget, DriveInfo disk, long bytes)
    {
        if (bytes <= budget.GetRoom(disk))
            return;

        var advice =
            budget == DiskBudget.Deploy ? DeployAdvice : "Free some disk space, for example by keeping fewer backups.";
        throw new IOException(
            $"The data would leave less than {ByteSizeFormatter.Format(budget.GetReserve(disk.TotalSize))} free in {disk.Name}. {advice}"
        );
    }
}
