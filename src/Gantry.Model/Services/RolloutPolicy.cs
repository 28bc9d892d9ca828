using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>How a new version goes into service, beyond what compose's <c>update_config</c> can say (<c>x-gantry.release</c>).</summary>
public sealed record RolloutPolicy
{
    public static readonly RolloutPolicy Default = new();

    public ReleaseStrategy Strategy { get; init; }

    /// <summary>Canary only: how far the update goes before it waits; after the last one it completes.</summary>
    public IReadOnlyList<CanaryStep> Steps { get; init => field = value ?? []; } = [];

    /// <summary>How long a stopping task may go on serving the connections that are open to it; 0 stops it at once. Null: 5 s.</summary>
    public TimeSpan? Drain { get; init; }

    /// <summary>Blue-green only: how long the old tasks keep running after the switch, so that a return needs no start.</summary>
    public TimeSpan KeepOld { get; init; }

    /// <summary>An update that brings no further task into service for this long has failed. Null: 10 minutes.</summary>
    public TimeSpan? ProgressDeadline { get; init; }

    /// <summary>What goes back when the update of this service, or its <c>pre_deploy</c> command, fails.</summary>
    public RollbackScope Rollback { get; init; }

    public TimeSpan EffectiveDrain => Drain ?? TimeSpan.FromSeconds(5);

    public TimeSpan EffectiveDeadline => ProgressDeadline ?? TimeSpan.FromMinutes(10);

    public bool Equals(RolloutPolicy? other) => other is not null
        && (Strategy, Drain, KeepOld, ProgressDeadline) == (other.Strategy, other.Drain, other.KeepOld, other.ProgressDeadline)
        && Rollback == other.Rollback && Steps.SequenceEqual(other.Steps);

    public override int GetHashCode() => HashCode.Combine(Strategy, Drain, KeepOld, ProgressDeadline, Steps.Count);
}

[JsonConverter(typeof(TolerantEnumConverter<ReleaseStrategy>))]
public enum ReleaseStrategy
{
    Unrecognized = -1,

    /// <summary>A few tasks at a time are replaced.</summary>
    Rolling,

    /// <summary>All new tasks start beside the old ones and receive traffic at once when the last of them is in service.</summary>
    BlueGreen,

    /// <summary>A share of the tasks is replaced, then the update waits for a time or for <c>gantry deployment promote</c>.</summary>
    Canary,
}

/// <summary>What a failed update takes back (<c>x-gantry.release.rollback</c>).</summary>
[JsonConverter(typeof(TolerantEnumConverter<RollbackScope>))]
public enum RollbackScope
{
    Unrecognized = -1,

    /// <summary>Every service that the deploy has changed.</summary>
    Stack,

    /// <summary>Only the service that failed.</summary>
    Service,
}

/// <param name="Percent">1 to 100: the share of tasks that run the new version, at least one.</param>
/// <param name="Pause">How long to wait before the next step. Null: until a user promotes the update.</param>
public sealed record CanaryStep(int Percent, TimeSpan? Pause = null);

/// <summary>The progress of a service's update, from the first old task that it replaces until the last new one has proved itself.</summary>
/// <param name="ToRevision">The revision that the tasks are updated to; a later revision begins another rollout.</param>
/// <param name="FromRevision">The revision of most tasks when it began.</param>
public sealed record Rollout(int FromRevision, int ToRevision, DateTimeOffset StartedAt)
{
    /// <summary>Since when nothing but its own tasks holds the update up: the progress deadline counts from here. Null: it is paused, or waits for another service.</summary>
    public DateTimeOffset? ProgressAt { get; init; }

    /// <summary>It returns to a version that has worked.</summary>
    public bool IsRollback { get; init; }

    /// <summary>A user has paused it: no further task is replaced.</summary>
    public bool IsPaused { get; init; }

    /// <summary>The number of canary steps that are done.</summary>
    public int StepsDone { get; init; }

    /// <summary>When the tasks of the current canary step, or all tasks of a blue-green release, were in service. Null: not yet.</summary>
    public DateTimeOffset? StepReachedAt { get; init; }
}
