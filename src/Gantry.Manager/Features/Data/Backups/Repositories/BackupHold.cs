using Gantry.Model.Backups;

namespace Gantry.Manager.Features.Data.Backups.Repositories;

/// <summary>A reason to keep a backup beyond its retention.</summary>
/// <param name="Set">Returns the backup with or without it.</param>
internal sealed record BackupHold(string Name, Func<VolumeBackup, bool, VolumeBackup> Set)
{
    public static readonly BackupHold Pin = new("pin", (backup, holds) => backup with { IsPinned = holds });

    public static readonly BackupHold Shrink = new("shrink", (backup, holds) => backup with { PrecedesShrink = holds });

    /// <summary>Returns the backup with exactly the holds that have one of these files.</summary>
    public static VolumeBackup Apply(VolumeBackup backup, HashSet<string> files) =>
        ((BackupHold[])[Pin, Shrink]).Aggregate(backup, (next, hold) =>
            hold.Set(next, files.Contains(hold.GetFileName(backup)))
        );

    public string GetFileName(VolumeBackup backup) => $"{backup.Id}.{Name}";
}
