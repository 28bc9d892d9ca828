using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

public sealed class BackupPlanTests
{
    private static readonly DateTimeOffset Midnight = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("0 3 * * *", null, null, 3)]
    [InlineData("0 3 * * *", 3, null, 27)]
    [InlineData("0 3 * * *", 3, "The disk is full.", 4)]
    [InlineData("0 3 * * *", 9_000, null, 12)]
    [InlineData("off", 3, "The disk is full.", null)]
    public void At_noon_the_next_backup_follows_from_the_last_attempt(
        string schedule,
        int? lastHour,
        string? problem,
        int? dueHour
    )
    {
        var status = new BackupStatus("cluster") { LastAttemptAt = ToTime(lastHour), Problem = problem };

        Assert.Equal(ToTime(dueHour), new BackupPlan(status, schedule, Midnight).GetDueTime(Midnight.AddHours(12)));
    }

    [Theory]
    [InlineData(12, 0, 3)]
    [InlineData(12, 1, 12)]
    [InlineData(27, 0, 27)]
    public void Only_a_retry_continues_the_backup_that_failed(int hour, int requests, int backupHour)
    {
        var status = new BackupStatus("cluster")
        {
            BackupTime = ToTime(3),
            Problem = "S3 is down.",
            Requests = requests,
        };

        Assert.Equal(
            ToTime(backupHour),
            new BackupPlan(status, "0 3 * * *", Midnight).GetBackupTime(Midnight.AddHours(hour))
        );
    }

    private static DateTimeOffset? ToTime(int? hour) => hour is null ? null : Midnight.AddHours(hour.Value);
}
