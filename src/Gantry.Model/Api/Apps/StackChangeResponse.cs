using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Jobs;

namespace Gantry.Model.Api;

/// <summary>What a change did, or with <c>dryRun=true</c> would do.</summary>
/// <param name="DeploymentId">The deployment to follow for progress. Null: nothing to do, or a dry run.</param>
/// <param name="Revision">Cluster revision that contains the change.</param>
public sealed record StackChangeResponse(
    DeploymentId? DeploymentId,
    string Revision,
    StackChangePlan Plan,
    IReadOnlyList<string> Warnings
)
{
    /// <summary>The same warnings by kind, worst first. Null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<WarningGroup>? WarningGroups { get; init; }

    /// <summary>In a dry run: the dangers for which the change would be refused. Null if there are none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<Danger>? Dangers { get; init; }

    /// <summary>For a <see cref="StackEditRequest"/>: the changed file, as a unified diff. Null for other changes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Diff { get; init; }

    /// <summary>The run of <see cref="DeployRequest.Run"/>; null for other changes.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public JobRun? Run { get; init; }

    /// <summary>The hash of the commit that is deployed once its images are built; null for other changes. Its source shows the progress.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? BuildingCommit { get; init; }
}

/// <summary>A running task that moves to a better node.</summary>
/// <param name="Why">The reason, with numbers, for display.</param>
/// <param name="IsUnderWay">The move had already been decided before this request.</param>
public sealed record RebalanceMove(TaskId Id, string Task, string From, string To, string Why, bool IsUnderWay);
