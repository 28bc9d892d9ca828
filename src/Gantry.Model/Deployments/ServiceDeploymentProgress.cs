using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Deployments;

/// <summary>The progress of one service within a deployment.</summary>
/// <param name="Wanted">Tasks that must be in service (or complete) at the deployment's revision.</param>
/// <param name="Done">How many of them are.</param>
/// <param name="Blocked">What prevents progress, for display; null while it progresses.</param>
public sealed record ServiceDeploymentProgress(
    string Service,
    DeploymentState State,
    int Wanted,
    int Done,
    [property: Masked(QuotesContainer = true)] string? Blocked = null
)
{
    /// <summary>Whether enough requests came to judge the update by them; null if that does not apply.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public bool? IsJudgedByRequests { get; init; }

    /// <summary>Tasks of earlier revisions that are still running.</summary>
    public int Old { get; init; }

    /// <summary>It runs by its schedule, and nothing at the deploy.</summary>
    public bool IsScheduled { get; init; }

    /// <summary>Tasks that failed since the deployment began.</summary>
    public int Failures { get; init; }

    /// <summary>Whether the update is paused or awaits canary promotion, and needs a user action to continue.</summary>
    public bool NeedsUser { get; init; }
}
