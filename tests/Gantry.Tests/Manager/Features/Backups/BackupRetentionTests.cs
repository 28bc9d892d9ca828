using Gantry.Manager.Features.Backups.Repositories;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Settings;

namespace Gantry.Tests.Manager.Features.Backups;

public sealed class BackupRetentionTests
{
    /// <summary>A Wednesday.</summary>
    private static readonly DateTimeOffset Now = new(2030, 3, 6, 12, 0, 0, TimeSpan.Zero);

    private static readonly VolumeBackupPolicy KeepOne = new("@hourly", Keep: 1);

    [Fact]
    public void The_last_backup_of_each_hour_day_week_and_month_is_kept()
    {
        var backups = Enumerable.Range(0, 60 * 48).Select(age => Create(age * 0.5)).ToList();
        var policy = KeepOne with { KeepHourly = 2, KeepDaily = 2, KeepWeekly = 2, KeepMonthly = 3 };

        var kept = backups.Except(BackupRetention.FindExpired(backups, backups[0], policy, lastRestore: null));

        Assert.Equal(
            ["03-06 12:00", "03-06 11:30", "03-05 23:30", "03-03 23:30", "02-28 23:30", "01-31 23:30"],
            kept.Select(backup => $"{backup.CreatedAt:MM-dd HH:mm}")
        );
    }

    [Fact]
    public void A_backup_displaces_only_older_ones_of_the_same_data()
    {
        var (added, expired) = (Create(0), Create(9));
        VolumeBackup[] others =
        [
            Create(1) with
            {
                Snapshots = [new("shop_data_2", "b", 1, 1, 1)],
            },
            Create(2) with
            {
                Snapshots = [new("shop_data", "c", Files: 0, 0, 0)],
            },
            Create(3) with
            {
                IsPerNode = true,
            },
            Create(4) with
            {
                Repository = "shop.earlier",
            },
            Create(5) with
            {
                Drill = new(Now, TimeSpan.Zero),
            },
            Create(-1),
            Create(7),
        ];
        var restore = new ClusterRestore("", Now.AddHours(-8)) { ConfirmedAt = Now.AddHours(-6) };

        Assert.Equal([expired], BackupRetention.FindExpired([.. others, added, expired], added, KeepOne, restore));
    }

    private static VolumeBackup Create(double hoursAgo) =>
        new(
            $"{hoursAgo}",
            "shop.1",
            "shop",
            "shop_db",
            Now.AddHours(-hoursAgo),
            "one",
            [new("shop_data", "a", 1, 1, 1)]
        );
}
