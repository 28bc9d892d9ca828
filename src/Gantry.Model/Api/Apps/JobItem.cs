using System.Collections.ObjectModel;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;
using Gantry.Model.Json;

namespace Gantry.Model.Api;

/// <summary>A service that is a job.</summary>
/// <param name="State">
/// <c>queued</c>, <c>running</c>, <c>succeeded</c>, <c>failed</c> or <c>cancelled</c>, as its last run; <c>waiting</c>
/// before its first. A job with the condition <c>job_stalled</c> is <c>stalled</c>.
/// </param>
/// <param name="Schedule">Null: it runs at a deploy.</param>
/// <param name="TimeZone">IANA name; null without a schedule.</param>
/// <param name="IsSuspended">Its schedule starts no runs.</param>
/// <param name="NextRun">In the time zone of the schedule; null when there is none.</param>
/// <param name="LastRun">Null before the first.</param>
public sealed record JobItem(
    ServiceId Id,
    string Stack,
    string Name,
    string FullName,
    string State,
    string? Schedule,
    string? TimeZone,
    bool IsSuspended,
    DateTimeOffset? NextRun,
    JobRun? LastRun
)
{
    public const string Stalled = "stalled";

    /// <inheritdoc cref="CronSchedule.GetRunsAtClockChange"/>
    public IReadOnlyList<DateTimeOffset> ClockChangeRuns
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Those of its service.</summary>
    [Masked(MaskRule.UnlessLiteral)]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;
}
