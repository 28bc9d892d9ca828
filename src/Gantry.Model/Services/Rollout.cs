using System.Text.Json.Serialization;

namespace Gantry.Model.Services;

/// <summary>
/// The progress of a service's update, from the first old task that it replaces until the last new one is stable.
/// </summary>
/// <param name="ToRevision">
/// The revision that the tasks are updated to; a later revision begins another rollout.
/// </param>
/// <param name="FromRevision">The revision of most tasks when it began.</param>
public sealed record Rollout(int FromRevision, int ToRevision, DateTimeOffset StartedAt)
{
    /// <summary>
    /// The time since which the update has waited only for its own tasks: the progress deadline counts from here. Null:
    /// it is paused, or waits for another service.
    /// </summary>
    public DateTimeOffset? ProgressAt { get; init; }

    /// <summary>Whether the rollout restores a previously working version.</summary>
    public bool IsRollback { get; init; }

    /// <summary>The main port, if a task listened on it when the update began. The new tasks must listen on it too.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? ServedPort { get; init; }

    /// <summary>A user has paused it: no further task is replaced.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The number of canary steps that are done.</summary>
    public int StepsDone { get; init; }

    /// <summary>
    /// When the tasks of the current canary step, or all tasks of a blue-green release, were in service. Null: not yet.
    /// </summary>
    public DateTimeOffset? StepReachedAt { get; init; }
}
