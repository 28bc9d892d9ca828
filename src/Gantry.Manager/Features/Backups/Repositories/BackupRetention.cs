using System.Globalization;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Manager.Features.Backups.Repositories;

/// <summary>Decides which backups a new one displaces. Pure.</summary>
/// <remarks>
/// <list type="number">
/// <item>A backup displaces only earlier backups of the same data in the same repository.</item>
/// <item>A backup of an empty volume never displaces one in which that volume has files.</item>
/// <item>The newest backup that has passed a drill is kept, whatever the policy says.</item>
/// <item>A backup is kept if any one rule of the policy keeps it.</item>
/// </list>
/// </remarks>
internal static class BackupRetention
{
    /// <param name="lastRestore">The backups of the time that it undid are neither counted nor deleted.</param>
    public static List<VolumeBackup> FindExpired(
        IEnumerable<VolumeBackup> backups,
        VolumeBackup added,
        VolumeBackupPolicy policy,
        ClusterRestore? lastRestore
    )
    {
        var newestFirst = backups
            .Where(backup => CanDisplace(added, backup, lastRestore))
            .OrderByDescending(backup => backup == added)
            .ThenByDescending(backup => backup.CreatedAt)
            .ToList();
        List<VolumeBackup> kept =
        [
            .. newestFirst.Take(policy.Keep),
            .. TakeLastOfEach(policy.KeepHourly, time => time.Ticks / TimeSpan.TicksPerHour),
            .. TakeLastOfEach(policy.KeepDaily, time => time.Date.Ticks),
            .. TakeLastOfEach(policy.KeepWeekly, time => ISOWeek.GetYear(time) * 100 + ISOWeek.GetWeekOfYear(time)),
            .. TakeLastOfEach(policy.KeepMonthly, time => time.Year * 100 + time.Month),
            .. newestFirst.Where(HasPassedDrill).Take(1),
        ];
        return [.. newestFirst.Except(kept)];

        IEnumerable<VolumeBackup> TakeLastOfEach(int count, Func<DateTime, long> getPeriod) =>
            newestFirst.DistinctBy(backup => getPeriod(backup.CreatedAt.UtcDateTime)).Take(count);
    }

    private static bool CanDisplace(VolumeBackup added, VolumeBackup other, ClusterRestore? lastRestore)
    {
        // A later backup was made while a clock was wrong.
        var isLater = other.CreatedAt > added.CreatedAt;
        var wasUndone = lastRestore?.HasUndone(other.CreatedAt) is true;
        if (isLater || wasUndone)
            return false;
        return other.Repository == added.Repository
            && other.HasSameVolumes(added)
            && GetVolumesWithFiles(other).SetEquals(GetVolumesWithFiles(added));
    }

    private static bool HasPassedDrill(VolumeBackup backup) => backup.Drill is { Problem: null };

    private static HashSet<string> GetVolumesWithFiles(VolumeBackup backup) =>
        [.. backup.Snapshots.Where(snapshot => snapshot.Files > 0).Select(snapshot => snapshot.Volume)];
}
