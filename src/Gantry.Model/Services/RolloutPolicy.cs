using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>
/// How a new version goes into service, beyond what compose's <c>update_config</c> can express
/// (<c>x-gantry.release</c>).
/// </summary>
public sealed record RolloutPolicy
{
    public static readonly RolloutPolicy Default = new();

    public ReleaseStrategy Strategy { get; init; }

    /// <summary>Canary only: how far the update goes before it waits; after the last one it completes.</summary>
    public IReadOnlyList<CanaryStep> Steps
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>
    /// How long a stopping task may continue serving the connections that are open to it; 0 stops it at once. Null: 5
    /// s.
    /// </summary>
    public TimeSpan? Drain { get; init; }

    /// <summary>
    /// Blue-green only: how long the old tasks keep running after the switch, so that a rollback need not start them
    /// again.
    /// </summary>
    public TimeSpan KeepOld { get; init; }

    /// <summary>
    /// An update that brings no further task into service for this long has failed. Null: 10 minutes.
    /// </summary>
    public TimeSpan? ProgressDeadline { get; init; }

    /// <summary>
    /// The scope of the rollback when the update of this service, or its <c>pre_deploy</c> command, fails.
    /// </summary>
    public RollbackScope Rollback { get; init; }

    /// <summary>Services of a stack that have the same name here share one disruption budget. Null: Gantry detects that.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? QuorumGroup { get; init; }

    /// <summary>
    /// The share of failed requests, from 0 to 1, above which an update fails; so 1 turns that off. Null: nearly all, and only
    /// for a service without writable storage whose old and new tasks serve side by side.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public double? MaxErrorRate { get; init; }

    /// <summary>With <see cref="MaxErrorRate"/>: how long the first new tasks are watched. Null: one minute.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public TimeSpan? Watch { get; init; }

    public TimeSpan EffectiveDrain => Drain ?? TimeSpan.FromSeconds(5);

    public TimeSpan EffectiveDeadline => ProgressDeadline ?? TimeSpan.FromMinutes(10);

    public bool Equals(RolloutPolicy? other) =>
        other is not null
        && (Strategy, Drain, KeepOld, ProgressDeadline)
            == (other.Strategy, other.Drain, other.KeepOld, other.ProgressDeadline)
        && (Rollback, QuorumGroup, MaxErrorRate, Watch)
            == (other.Rollback, other.QuorumGroup, other.MaxErrorRate, other.Watch)
        && Steps.SequenceEqual(other.Steps);

    public override int GetHashCode() => HashCode.Combine(Strategy, Drain, KeepOld, ProgressDeadline, Steps.Count);
}

/// <summary>The scope of the rollback after a failed update (<c>x-gantry.release.rollback</c>).</summary>
[JsonConverter(typeof(TolerantEnumConverter<RollbackScope>))]
public enum RollbackScope
{
    Unrecognized = -1,

    /// <summary>Every service that the deploy has changed.</summary>
    Stack,

    /// <summary>Only the service that failed.</summary>
    Service,
}

/// <summary>One step of a canary release.</summary>
/// <param name="Percent">1 to 100: the share of tasks that run the new version, at least one.</param>
/// <param name="Pause">How long to wait before the next step. Null: until a user promotes the update.</param>
public sealed record CanaryStep(int Percent, TimeSpan? Pause = null);
