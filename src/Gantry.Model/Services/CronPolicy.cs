using System.Text.Json.Serialization;

namespace Gantry.Model.Services;

/// <summary>When a job runs by itself.</summary>
/// <param name="Schedule">Five fields as in crontab, or a macro such as <c>@daily</c>.</param>
/// <param name="TimeZone">IANA name; null for UTC.</param>
public sealed record CronPolicy(string Schedule, string? TimeZone = null)
{
    public CronOverlapPolicy Overlap { get; init; }

    public CronMissedRunPolicy Missed { get; init; }

    /// <summary>The start is delayed by a part of this time, which is always the same for a service.</summary>
    public TimeSpan Jitter { get; init; }

    /// <summary>Finished runs to keep; null for the default.</summary>
    public int? History { get; init; }

    /// <summary>The schedule starts no runs, because a preview has it from the files of production.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsManual { get; init; }
}
