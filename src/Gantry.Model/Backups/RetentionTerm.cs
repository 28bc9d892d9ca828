using Gantry.Model.Services;

namespace Gantry.Model.Backups;

/// <summary>A time during which the backups of a service had one schedule and one retention.</summary>
/// <param name="Since">When its first backup began.</param>
/// <param name="Schedule">See <see cref="VolumeBackupPolicy.Schedule"/>. Frequent backups displace the others sooner.</param>
public sealed record RetentionTerm(
    DateTimeOffset Since,
    int Keep,
    int Hourly,
    int Daily,
    int Weekly,
    int Monthly,
    string? Schedule = null
)
{
    /// <summary>Returns the term of a new backup: that of the previous one, unless the policy has changed.</summary>
    public static RetentionTerm Continue(RetentionTerm? previous, VolumeBackupPolicy policy, DateTimeOffset now)
    {
        var next = new RetentionTerm(
            now,
            policy.Keep,
            policy.KeepHourly,
            policy.KeepDaily,
            policy.KeepWeekly,
            policy.KeepMonthly,
            policy.Schedule
        );
        return previous is not null && previous with { Since = now } == next ? previous : next;
    }
}
