using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Orchestration.Planning.Conditions;

/// <summary>Times count from the deploy of the service, at midnight.</summary>
public sealed class BackupConditionsTests
{
    private static readonly DateTimeOffset Deployed = SampleObjects.Time;

    private readonly SampleState _sample = new();

    public BackupConditionsTests() => _sample.Put(new BackupSettings { IsNightlyByDefault = true });

    [Theory]
    [InlineData("cluster", "backup_failed cluster Failed")]
    [InlineData("shop_db", "backup_failed shop_db Failed")]
    [InlineData("drill/cluster", "drill_failed cluster Failed")]
    [InlineData("drill/shop_db", "drill_failed shop_db Failed")]
    [InlineData("repository/shop.1", "backup_failed shop StoreProblem")]
    // The service was removed.
    [InlineData("shop_web", null)]
    // The service has no standby policy any more.
    [InlineData("standby/shop_db", null)]
    public void Failed_work_is_reported_until_its_problem_is_gone(string work, string? expected)
    {
        _sample.EnsureService("db");
        _sample.Put(_sample.EnsureService("web") with { IsRemoved = true });
        _sample.Put(new BackupRepository("shop.1", "shop", "/backups", []));

        _sample.Put(new BackupStatus(work) { Problem = "No space left." });
        Assert.Equal(expected, Derive(Deployed));

        _sample.Put(new BackupStatus(work));
        Assert.Null(Derive(Deployed));
    }

    [Theory]
    [InlineData("none", 30, null)]
    [InlineData("none", 31, "drill_failed shop_db Overdue")]
    [InlineData("passed at hour 25", 54, null)]
    [InlineData("passed at hour 25", 55, "drill_failed shop_db Overdue")]
    [InlineData("running", 31, null)]
    [InlineData("failed", 31, "drill_failed shop_db Failed")]
    [InlineData("service is stopped", 31, null)]
    public void A_daily_drill_is_overdue_six_hours_after_its_time(string lastDrill, int hour, string? expected)
    {
        var service = _sample.EnsureService("db");
        var policy = new VolumeBackupPolicy("@hourly") { Verify = new DrillPolicy("@daily") };
        _sample.Put(
            service with
            {
                FileSpec = service.FileSpec with { Backup = policy },
                IsStopped = lastDrill == "service is stopped",
            }
        );
        _sample.Put(
            new BackupStatus("drill/shop_db")
            {
                LastSuccessAt = lastDrill == "passed at hour 25" ? Deployed.AddHours(25) : null,
                IsRunning = lastDrill == "running",
                Problem = lastDrill == "failed" ? "No tables." : null,
            }
        );

        Assert.Equal(expected, Derive(Deployed.AddHours(hour)));
    }

    [Theory]
    // A copy may be as old as two intervals and one sync.
    [InlineData("one confirmed 1", "two", null, 22, null)]
    [InlineData("one confirmed 1", "two", null, 23, "standby_behind shop_db Overdue")]
    [InlineData("one confirmed 1", "two", "No space.", 22, null)]
    [InlineData("one confirmed 1", "two", "No space.", 23, "standby_behind shop_db Failed")]
    // The first copy gets the time of one sync.
    [InlineData("one confirmed 1", null, null, 2, null)]
    [InlineData("one confirmed 1", null, null, 3, "standby_behind shop_db Overdue")]
    [InlineData("one confirmed 1", null, "No space.", 0, "standby_behind shop_db Failed")]
    // Node three does not report the copy.
    [InlineData("one confirmed 1", "three", null, 3, "standby_behind shop_db Overdue")]
    // A copy on the home protects nothing.
    [InlineData("two confirmed 1", "two", null, 3, "standby_behind shop_db Overdue")]
    // There is no data yet.
    [InlineData("", null, null, 3, null)]
    public void A_standby_copy_is_behind_if_it_is_old_or_missing(
        string record,
        string? standby,
        string? problem,
        int minute,
        string? expected
    )
    {
        var service = _sample.EnsureService("db");
        _sample.Put(service with { FileSpec = service.FileSpec with { Standby = new(TimeSpan.FromMinutes(10)) } });
        _sample.Put(new BackupStatus("standby/shop_db") { Problem = problem });
        var volume = _sample.AddVolume(record);
        _sample.ChangeNode("two", node => node with { MadeVolumes = [new(VolumeStandby.GetName(volume.Name))] });
        if (standby is not null)
            _sample.Put(volume with { Standby = new(_sample[standby], SyncedAt: Deployed) });

        Assert.Equal(expected, Derive(Deployed.AddMinutes(minute)));
    }

    private string? Derive(DateTimeOffset now) =>
        BackupConditions
            .Derive(_sample.State, now)
            .Select(condition => $"{condition.Type} {condition.Subject} {condition.Reason}")
            .SingleOrDefault();
}
