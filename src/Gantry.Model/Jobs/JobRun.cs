using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Jobs;

/// <summary>
/// One run of a job: its tasks run until as many slots as wanted have completed. A slot that has completed is never run
/// again in the same run.
/// </summary>
/// <param name="Number">Counts the runs of the service, from 1.</param>
/// <param name="Revision">Which <see cref="Services.ServiceRevision"/> its tasks run.</param>
public sealed record JobRun(
    ServiceId ServiceId,
    int Number,
    string Stack,
    string Service,
    int Revision,
    JobTrigger Trigger,
    JobRunState State,
    DateTimeOffset CreatedAt
)
{
    /// <summary>
    /// The time in the schedule that it belongs to; null unless the trigger is <see cref="JobTrigger.Cron"/>.
    /// </summary>
    public DateTimeOffset? ScheduledFor { get; init; }

    /// <summary>When its first task was allowed to start.</summary>
    public DateTimeOffset? StartedAt { get; init; }

    public DateTimeOffset? FinishedAt { get; init; }

    /// <summary>Why the run is waiting or did not succeed; null if neither applies.</summary>
    [Masked(QuotesContainer = true)]
    public string? Reason { get; init; }

    /// <summary>Slots that must complete; 0 until it has started.</summary>
    public int Wanted { get; init; }

    /// <summary>Slots that have completed.</summary>
    public int Succeeded { get; init; }

    /// <summary>Tasks that have failed, including those that were replaced.</summary>
    public int Failed { get; init; }

    /// <summary>Who requested it; null for the cluster itself.</summary>
    public string? CreatedBy { get; init; }

    /// <summary>Which data a one-off command mounts, if there was a choice. Only in the response that creates it.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Notice { get; init; }

    public bool HasFinished => State is not (JobRunState.Queued or JobRunState.Running);

    /// <summary><c>stack_service run 3</c></summary>
    public string Name => $"{Stack}_{Service} run {Number}";
}
