using System.Globalization;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Manager.Features.Backups.Repositories;

/// <summary>Decides which backups a new one displaces. Pure.</summary>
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
        // A later backup was made while a clock was wrong.
        var series = backups
            .Where(backup => GetSeries(backup) == GetSeries(added) && backup.CreatedAt <= added.CreatedAt)
            .Where(backup => lastRestore?.HasUndone(backup.CreatedAt) is not true)
            .OrderByDescending(backup => backup == added)
            .ThenByDescending(backup => backup.CreatedAt)
            .ToList();
        return
        [
            .. series
                .Skip(policy.Keep)
                .Except(TakeLastOfEach(policy.KeepHourly, time => time.Ticks / TimeSpan.TicksPerHour))
                .Except(TakeLastOfEach(policy.KeepDaily, time => time.Date.Ticks))
                .Except(
                    TakeLastOfEach(policy.KeepWeekly, time => ISOWeek.GetYear(time) * 100 + ISOWeek.GetWeekOfYear(time))
                )
                .Except(TakeLastOfEach(policy.KeepMonthly, time => time.Year * 100 + time.Month))
                .Except(series.Where(backup => backup.Drill is { Problem: null }).Take(1)),
        ];

        IEnumerable<VolumeBackup> TakeLastOfEach(int count, Func<DateTime, long> getPeriod) =>
            series.DistinctBy(backup => getPeriod(backup.CreatedAt.UtcDateTime)).Take(count);
    }

    // A backup in which a volume is empty is of another series than those in which it has files.
    private static string GetSeries(VolumeBackup backup) =>
        $"{backup.Repository} {backup.Service} {backup.CopyName} "
        + string.Join(' ', backup.Snapshots.Select(s => $"{s.Volume}:{s.Files > 0}").Order(StringComparer.Ordinal));
}
