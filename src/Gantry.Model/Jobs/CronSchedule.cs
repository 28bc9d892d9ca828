using Cronos;
using Gantry.Model.Services;

namespace Gantry.Model.Jobs;

/// <summary>The times of a schedule in its time zone. Immutable.</summary>
/// <remarks>
/// When the clocks change, Cronos keeps intervals regular and runs fixed times once: in spring <c>30 * * * *</c> runs
/// at 01:30, 03:00 and 03:30; in autumn <c>*/30 2 * * *</c> runs in both hours from two to three, <c>15,45 2 * * *</c>
/// only in the first.
/// </remarks>
public sealed class CronSchedule
{
    // The newest time until now is searched in growing windows: a job of every minute must not be followed minute by
    // minute through a year in which no manager ran.
    private static readonly TimeSpan[] Windows =
    [
        TimeSpan.FromMinutes(2),
        TimeSpan.FromHours(1),
        TimeSpan.FromDays(1),
        TimeSpan.FromDays(32),
        TimeSpan.FromDays(800),
    ];

    /// <summary>
    /// Jobs with more runs than this are not reported: a single missed or extra run does not matter for them.
    /// </summary>
    private const int MaxRunsShown = 8;

    private readonly CronExpression _expression;
    private readonly TimeZoneInfo _zone;

    private CronSchedule(CronExpression expression, TimeZoneInfo zone)
    {
        _expression = expression;
        _zone = zone;
    }

    /// <summary>Parses the five fields of crontab, or a macro such as <c>@daily</c>.</summary>
    /// <returns>Null when the text is not a schedule, or the machine does not know the time zone.</returns>
    public static CronSchedule? TryParse(string schedule, string? timeZone) =>
        ParseExpression(schedule) is { } expression && FindZone(timeZone) is { } zone
            ? new CronSchedule(expression, zone)
            : null;

    public static CronSchedule? FromPolicy(CronPolicy policy) => TryParse(policy.Schedule, policy.TimeZone);

    /// <param name="timeZone">Null for UTC.</param>
    /// <returns>Null when the machine does not know it.</returns>
    public static TimeZoneInfo? FindZone(string? timeZone) =>
        timeZone is null ? TimeZoneInfo.Utc
        : TimeZoneInfo.TryFindSystemTimeZoneById(timeZone, out var zone) ? zone
        : null;

    /// <returns>The first time after the given one, in the schedule's zone; null when there is none.</returns>
    public DateTimeOffset? GetNextOccurrence(DateTimeOffset after) => _expression.GetNextOccurrence(after, _zone);

    /// <returns>
    /// The last time after <paramref name="after"/> and not later than <paramref name="until"/>; null when there is
    /// none.
    /// </returns>
    public DateTimeOffset? GetLastOccurrence(DateTimeOffset after, DateTimeOffset until)
    {
        if (GetNextOccurrence(after) is not { } first || first > until)
            return null;
        foreach (var window in Windows)
        {
            var from = until - after > window ? until - window : after;
            if (GetNextOccurrence(from) is { } found && found <= until)
                return FindLastFrom(found, until);
        }

        return FindLastFrom(first, until);
    }

    /// <summary>
    /// The runs around the next time that the clocks change, if it is at most two weeks away and they differ from the
    /// schedule.
    /// </summary>
    /// <returns>Empty if no run is affected.</returns>
    public IReadOnlyList<DateTimeOffset> GetRunsAtClockChange(DateTimeOffset now)
    {
        if (FindNextOffsetChange(now) is not { } change)
            return [];
        var (before, after) = (
            change.ToOffset(_zone.GetUtcOffset(change.AddSeconds(-1))).DateTime,
            change.ToOffset(_zone.GetUtcOffset(change)).DateTime
        );
        var (first, end) = (
            (before < after ? before : after).AddHours(-1),
            (before < after ? after : before).AddHours(1)
        );
        var runs = GetRunsBetween(change, first, end);

        // Compare with the same schedule in UTC, which has no daylight saving time.
        var scheduled = new CronSchedule(_expression, TimeZoneInfo.Utc).GetRunsBetween(
            new DateTimeOffset(first, TimeSpan.Zero),
            first,
            end
        );
        return
            runs.Count > MaxRunsShown || runs.Select(r => r.TimeOfDay).SequenceEqual(scheduled.Select(r => r.TimeOfDay))
            ? []
            : runs;
    }

    /// <returns>The minute at which the zone's offset changes; null if that is more than two weeks away.</returns>
    private DateTimeOffset? FindNextOffsetChange(DateTimeOffset now)
    {
        var offset = _zone.GetUtcOffset(now);
        var day = Enumerable
            .Range(1, 14)
            .Select(d => now.AddDays(d))
            .Cast<DateTimeOffset?>()
            .FirstOrDefault(d => _zone.GetUtcOffset(d!.Value) != offset);
        if (day is not { } late)
            return null;
        var (old, minute) = (late.AddDays(-1).ToUnixTimeSeconds() / 60, late.ToUnixTimeSeconds() / 60);
        while (minute - old > 1)
        {
            var middle = (old + minute) / 2;
            if (_zone.GetUtcOffset(DateTimeOffset.FromUnixTimeSeconds(middle * 60)) == offset)
                old = middle;
            else
                minute = middle;
        }

        return DateTimeOffset.FromUnixTimeSeconds(minute * 60);
    }

    /// <param name="around">An instant near the two.</param>
    /// <param name="first">On the wall clock, as <paramref name="end"/>.</param>
    private List<DateTimeOffset> GetRunsBetween(DateTimeOffset around, DateTime first, DateTime end)
    {
        List<DateTimeOffset> runs = [];
        for (
            var run = GetNextOccurrence(around.AddHours(-4));
            run < around.AddHours(4) && runs.Count <= MaxRunsShown;
            run = GetNextOccurrence(run.Value)
        )
        {
            if (run.Value.DateTime >= first && run.Value.DateTime < end)
                runs.Add(run.Value);
        }

        return runs;
    }

    private DateTimeOffset FindLastFrom(DateTimeOffset found, DateTimeOffset until)
    {
        while (GetNextOccurrence(found) is { } later && later <= until)
            found = later;
        return found;
    }

    private static CronExpression? ParseExpression(string schedule) =>
        CronExpression.TryParse(schedule, out var expression) ? expression : null;
}
