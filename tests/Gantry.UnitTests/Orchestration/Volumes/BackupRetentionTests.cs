using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Settings;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Volumes;

public sealed class BackupRetentionTests
{
    /// <summary>A Wednesday.</summary>
    private static readonly DateTimeOffset Now = new(2030, 3, 6, 12, 0, 0, TimeSpan.Zero);

    private static readonly VolumeBackupPolicy KeepOne = new("@hourly", Keep: 1);

    [Fact]
    public void A_volume_has_not_shrunk_because_another_is_empty()
    {
        var backup = SampleState.CreateBackup();
        backup = backup with { Snapshots = [.. backup.Snapshots, new("shop_log", "l", 0, 0, 0)] };

        Assert.Null(BackupRetention.DescribeShrink(backup, backup));
    }

    [Fact]
    public void The_last_backup_of_each_hour_day_week_and_month_is_kept()
    {
        var backups = Enumerable.Range(0, 60 * 48).Select(age => Create(age * 0.5)).ToList();
        var policy = KeepOne with { KeepHourly = 2, KeepDaily = 2, KeepWeekly = 2, KeepMonthly = 3 };

        var kept = backups.Except(FindExpired(backups, backups[0], policy, lastRestore: null));

        Assert.Equal(
            ["03-06 12:00", "03-06 11:30", "03-05 23:30", "03-03 23:30", "02-28 23:30", "01-31 23:30"],
            kept.Select(backup => $"{backup.CreatedAt:MM-dd HH:mm}")
        );
    }

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("another node", true)]
    [InlineData("the node's own copy", false)]
    [InlineData("another repository", false)]
    [InlineData("another service", false)]
    [InlineData("another volume", false)]
    [InlineData("a further empty volume", false)]
    [InlineData("no files", false)]
    [InlineData("another lineage", false)]
    [InlineData("an unknown lineage", false)]
    [InlineData("a pin", false)]
    [InlineData("a shrink", false)]
    public void A_backup_displaces_only_those_of_the_same_data(string difference, bool expires)
    {
        var added = Create(0);
        var same = Create(1);
        var older = difference switch
        {
            "another node" => same with { Node = "two" },
            "the node's own copy" => same with { IsPerNode = true },
            "another repository" => same with { Repository = "shop.earlier" },
            "another service" => same with { Service = "shop_cache" },
            "another volume" => same with { Snapshots = [new("shop_logs", "b", 1, 1, 1)] },
            "a further empty volume" => same with
            {
                Snapshots = [.. same.Snapshots, new("shop_logs", "b", Files: 0, 0, 0)],
            },
            "no files" => same with { Snapshots = [new("shop_data", "b", Files: 0, 0, 0)] },
            "another lineage" => same with { Lineages = SnapshotTag.ParseLineages("shop_data:b") },
            "an unknown lineage" => same with { Lineages = null },
            "a pin" => same with { IsPinned = true },
            "a shrink" => same with { PrecedesShrink = true },
            _ => same,
        };

        var expired = FindExpired([older, added], added, KeepOne, lastRestore: null);

        Assert.Equal(expires ? [older] : [], expired);
    }

    [Theory]
    // A clock was wrong.
    [InlineData(-1, false)]
    [InlineData(0, true)]
    // A restore of the cluster has undone the time from 8 to 6 hours ago.
    [InlineData(5, true)]
    [InlineData(7, false)]
    [InlineData(9, true)]
    public void A_backup_displaces_only_those_of_its_own_past(int hoursAgo, bool expires)
    {
        var added = Create(0);
        var other = Create(hoursAgo) with { Id = "other" };
        var restore = new ClusterRestore("", Now.AddHours(-8)) { ConfirmedAt = Now.AddHours(-6) };

        Assert.Equal(expires ? [other] : [], FindExpired([other, added], added, KeepOne, restore));
    }

    /// <param name="drills">The result for each backup, oldest first.</param>
    [Theory]
    [InlineData(2, "none none none", "expired kept kept")]
    [InlineData(1, "passed none none", "kept expired kept")]
    [InlineData(1, "passed failed none", "kept expired kept")]
    [InlineData(1, "passed passed none", "expired kept kept")]
    [InlineData(2, "passed passed none", "expired kept kept")]
    [InlineData(1, "failed failed none", "expired expired kept")]
    public void The_last_backup_that_passed_a_drill_is_kept_beside_the_newest(int keep, string drills, string expected)
    {
        var results = new Dictionary<string, DrillResult?>
        {
            ["none"] = null,
            ["passed"] = new(Now, TimeSpan.Zero),
            ["failed"] = new(Now, TimeSpan.Zero, "No tables."),
        };
        var backups = drills.Split(' ').Select((drill, i) => Create(2 - i) with { Drill = results[drill] }).ToList();

        var expired = FindExpired(backups, backups[^1], KeepOne with { Keep = keep }, lastRestore: null);

        Assert.Equal(expected.Split(' '), backups.Select(backup => expired.Contains(backup) ? "expired" : "kept"));
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(0, 2)]
    public void The_same_week_or_month_of_another_year_is_another_period(int weekly, int monthly)
    {
        var added = Create(0);
        var policy = KeepOne with { KeepWeekly = weekly, KeepMonthly = monthly };

        Assert.Empty(FindExpired([Create(52 * 7 * 24), added], added, policy, lastRestore: null));
    }

    [Theory]
    [InlineData(6, "4")]
    [InlineData(8, "1 2 3 4 300")]
    public void The_earlier_retention_also_keeps_new_backups_for_a_week(int days, string expired)
    {
        var shorter = RetentionTerm.Continue(previous: null, KeepOne, Now.AddDays(-days));
        List<VolumeBackup> backups =
        [
            .. Enumerable.Range(0, 5).Select(hours => Create(hours) with { Term = shorter }),
            Create(300) with
            {
                Term = shorter with { Keep = 4, Since = Now.AddDays(-30) },
            },
        ];

        var found = BackupRetention.FindExpired(backups, backups[0], isApproved: false, lastRestore: null);

        Assert.Equal(expired.Split(' '), found.Select(backup => backup.Id));
    }

    [Theory]
    [InlineData(10_000, 5_000, false)]
    [InlineData(10_000, 4_999, true)]
    [InlineData(100, 1, false)]
    [InlineData(100, 0, true)]
    [InlineData(0, 0, false)]
    public void A_loss_of_more_than_half_is_a_shrink(long before, long after, bool isShrink)
    {
        Assert.Equal(isShrink, BackupRetention.DescribeShrink(WithSize(before), WithSize(after)) is not null);

        static VolumeBackup WithSize(long bytes) => Create(0) with { Snapshots = [new("shop_data", "a", 1, bytes, 1)] };
    }

    [Fact]
    public void A_pinned_backup_displaces_none() =>
        Assert.Empty(FindExpired([Create(1)], Create(0) with { IsPinned = true }, KeepOne, lastRestore: null));

    [Theory]
    [InlineData("nothing", true)]
    [InlineData("no operator", false)]
    [InlineData("a rollback", false)]
    [InlineData("another service", false)]
    [InlineData("another retention", false)]
    public void Only_an_operators_deploy_of_this_retention_approves_it(string difference, bool isApproved)
    {
        var sample = new SampleState();
        var service = sample.EnsureService("db");
        var deployed = difference switch
        {
            "another service" => service.FileSpec with { Name = "cache" },
            "another retention" => service.FileSpec with { Backup = KeepOne },
            _ => service.FileSpec,
        };
        sample.Put(
            SampleObjects.StackRevision("shop", 2) with
            {
                Services = [deployed],
                IsRetentionApproved = difference != "no operator",
                RollbackTo = difference == "a rollback" ? 1 : null,
            }
        );

        Assert.Equal(isApproved, BackupRetention.IsApproved(sample.State, service));
    }

    [Theory]
    [InlineData("nothing", true, true)]
    [InlineData("another repository", false, true)]
    [InlineData("a later time", false, false)]
    [InlineData("another service", false, false)]
    [InlineData("another lineage", false, false)]
    public void The_previous_backup_is_an_earlier_one_of_the_same_data(
        string difference,
        bool isPrevious,
        bool isPreviousAnywhere
    )
    {
        var other = difference switch
        {
            "another repository" => Create(1) with { Repository = "shop.earlier" },
            "a later time" => Create(-1),
            "another service" => Create(1) with { Service = "shop_cache" },
            "another lineage" => Create(1) with { Lineages = SnapshotTag.ParseLineages("shop_data:b") },
            _ => Create(1),
        };

        Assert.Equal(isPrevious, BackupRetention.FindPrevious([other], Create(0)) is not null);
        Assert.Equal(isPreviousAnywhere, BackupRetention.FindPreviousAnywhere([other], Create(0)) is not null);
    }

    /// <param name="keptBefore">How many the retention of the 30 existing backups keeps.</param>
    /// <param name="keep">Null for the default policy of the cluster.</param>
    [Theory]
    [InlineData(40, 1, "a", "and 20 more")]
    [InlineData(40, null, "a", "deletes these backups")]
    // A full series loses a backup at each run.
    [InlineData(30, 30, "a", null)]
    // The volume has other data by now, so its next backup displaces none of these.
    [InlineData(40, 1, "b", null)]
    public void A_deploy_names_the_backups_that_only_its_retention_deletes(
        int keptBefore,
        int? keep,
        string lineage,
        string? expected
    )
    {
        var sample = new SampleState();
        var term = RetentionTerm.Continue(previous: null, KeepOne with { Keep = keptBefore }, Now.AddDays(-30));
        for (var hours = 1; hours <= 30; hours++)
            sample.Put(Create(hours) with { Term = term });
        sample.Put(SampleObjects.Volume("shop_data").AddHome(sample["one"], VolumeHomeState.Confirmed, [], lineage));
        sample.Put(sample.State.GetBackupSettings() with { VolumeSchedule = "@daily" });
        var spec = sample.EnsureService("db").FileSpec with
        {
            Backup = keep is { } count ? KeepOne with { Keep = count } : null,
        };

        var warnings = BackupRetention
            .FindWarnings(sample.State, new("shop", [spec], [], []), isApproved: false, Now)
            .ToList();

        Assert.Equal(expected is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(expected!, warning, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(false, false, false)]
    [InlineData(true, false, true)]
    [InlineData(true, true, false)]
    public void An_operators_deploy_names_the_backups_that_lose_their_week_of_grace(
        bool isApproved,
        bool wasApproved,
        bool warns
    )
    {
        var sample = new SampleState();
        sample.Put(Create(1) with { Term = RetentionTerm.Continue(previous: null, KeepOne, Now.AddHours(-2)) });
        sample.Put(
            Create(3) with
            {
                Term = RetentionTerm.Continue(previous: null, KeepOne with { Keep = 9 }, Now.AddDays(-30)),
            }
        );
        var service = sample.EnsureService("db");
        var spec = sample.Put(service with { FileSpec = service.FileSpec with { Backup = KeepOne } }).FileSpec;
        sample.Put(
            SampleObjects.StackRevision("shop", 1) with
            {
                Services = [spec],
                IsRetentionApproved = wasApproved,
            }
        );

        var warnings = BackupRetention.FindWarnings(sample.State, new("shop", [spec], [], []), isApproved, Now);

        Assert.Equal(warns, warnings.Any());
    }

    private static List<VolumeBackup> FindExpired(
        List<VolumeBackup> backups,
        VolumeBackup added,
        VolumeBackupPolicy policy,
        ClusterRestore? lastRestore
    ) =>
        BackupRetention.FindExpired(
            backups,
            added with
            {
                Term = RetentionTerm.Continue(previous: null, policy, Now),
            },
            isApproved: true,
            lastRestore
        );

    private static VolumeBackup Create(double hoursAgo) =>
        new(
            $"{hoursAgo}",
            "shop.1",
            "shop",
            "shop_db",
            Now.AddHours(-hoursAgo),
            "one",
            [new("shop_data", "a", 1, 1, 1)]
        )
        {
            Lineages = SnapshotTag.ParseLineages("shop_data:a"),
        };
}
