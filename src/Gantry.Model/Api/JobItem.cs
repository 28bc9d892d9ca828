using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;

namespace Gantry.Model.Api;

/// <summary>A service that is a job.</summary>
/// <param name="State">
/// <c>queued</c>, <c>running</c>, <c>succeeded</c>, <c>failed</c> or <c>cancelled</c>, as its last run; <c>waiting</c> before its first.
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
    JobRun? LastRun)
{
    /// <inheritdoc cref="CronSchedule.RunsAtClockChange"/>
    public IReadOnlyList<DateTimeOffset> ClockChangeRuns { get; init => field = value ?? []; } = [];
}

/// <summary>Body of <c>POST /v1/services/{service}/runs/cancel</c>.</summary>
/// <param name="Run">Number of the run; null for all that have not finished.</param>
public sealed record CancelJobRunsRequest(int? Run = null);

/// <summary>Body of <c>POST /v1/services/{service}/run-once</c>.</summary>
/// <param name="Command">Replaces the service's command; its entrypoint stays.</param>
/// <param name="IsOpen">Instead of the command, the container only waits, for commands by exec.</param>
/// <param name="AwaitsClient">The container starts once a client has attached to it, or after 15 s without one.</param>
public sealed record OneOffCommandRequest(IReadOnlyList<string> Command, bool IsOpen = false, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool AwaitsClient = false);
