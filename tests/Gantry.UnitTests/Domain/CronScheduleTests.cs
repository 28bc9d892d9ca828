using Gantry.Model.Jobs;

namespace Gantry.UnitTests.Domain;

/// <summary>What docs/compose.md promises about schedules, above all when the clocks change.</summary>
public sealed class CronScheduleTests
{
    // Berlin: on 29 March 2026 02:00 is followed by 03:00, on 25 October 03:00 by 02:00.
    [Theory]
    [InlineData("30 * * * *", "2026-03-29T01:00+01:00", "01:30+01:00 03:00+02:00 03:30+02:00 04:30+02:00")]
    [InlineData("30 2 * * *", "2026-03-29T01:00+01:00", "03:00+02:00 02:30+02:00")]
    [InlineData(
        "*/30 2 * * *",
        "2026-10-25T01:00+02:00",
        "02:00+02:00 02:30+02:00 02:00+01:00 02:30+01:00 02:00+01:00"
    )]
    [InlineData("15,45 2 * * *", "2026-10-25T01:00+02:00", "02:15+02:00 02:45+02:00 02:15+01:00")]
    [InlineData("0 0 13 * 5", "2026-01-01T00:00+01:00", "00:00+01:00 00:00+01:00 00:00+01:00")]
    public void Runs_at_the_expected_times_in_its_time_zone(string schedule, string after, string times)
    {
        var cron = CronSchedule.TryParse(schedule, "Europe/Berlin")!;
        var timestamp = DateTimeOffset.Parse(after, null);

        var seen = new List<string>();
        foreach (var _ in times.Split(' '))
        {
            timestamp = cron.GetNextOccurrence(timestamp)!.Value;
            seen.Add($"{timestamp:HH:mmzzz}");
        }

        Assert.Equal(times, string.Join(' ', seen));
    }

    [Theory]
    [InlineData("30 * * * *", "2026-03-20T12:00+01:00", "01:30 03:00 03:30")]
    [InlineData("30 2 * * 0", "2026-03-20T12:00+01:00", "03:00")]
    [InlineData("*/30 2 * * *", "2026-10-24T12:00+02:00", "02:00 02:30 02:00 02:30")]
    [InlineData("15,45 2 * * *", "2026-10-24T12:00+02:00", "")]
    [InlineData("0 4 * * *", "2026-03-20T12:00+01:00", "")]
    [InlineData("* * * * *", "2026-03-20T12:00+01:00", "")]
    [InlineData("30 * * * *", "2026-02-20T12:00+01:00", "")]
    public void Reports_runs_affected_by_an_upcoming_daylight_saving_change(string schedule, string now, string runs)
    {
        var cron = CronSchedule.TryParse(schedule, "Europe/Berlin")!;

        Assert.Equal(
            runs,
            string.Join(' ', cron.GetRunsAtClockChange(DateTimeOffset.Parse(now, null)).Select(r => $"{r:HH:mm}"))
        );
    }

    [Theory]
    [InlineData("* * * * *", "2025-01-01T00:00Z", "2026-01-01T00:00Z", "2026-01-01T00:00Z")]
    [InlineData("* * * * *", "2026-01-01T00:00Z", "2026-01-01T00:00Z", null)]
    [InlineData("0 3 1 * *", "2020-01-01T00:00Z", "2026-01-01T00:00Z", "2025-12-01T03:00Z")]
    [InlineData("0 0 29 2 *", "2019-01-01T00:00Z", "2026-01-01T00:00Z", "2024-02-29T00:00Z")]
    [InlineData("0 0 29 2 *", "2025-01-01T00:00Z", "2026-01-01T00:00Z", null)]
    public void Finds_the_last_occurrence_in_a_period(string schedule, string after, string until, string? last)
    {
        var found = CronSchedule
            .TryParse(schedule, null)!
            .GetLastOccurrence(DateTimeOffset.Parse(after, null), DateTimeOffset.Parse(until, null));

        Assert.Equal(last is null ? null : DateTimeOffset.Parse(last, null), found);
    }
}
