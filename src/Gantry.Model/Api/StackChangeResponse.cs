using Gantry.Model.Ids;

namespace Gantry.Model.Api;

/// <summary>What a change did, or with <c>dryRun=true</c> would do.</summary>
/// <param name="DeploymentId">The deployment to follow for progress. Null: nothing to do, or a dry run.</param>
/// <param name="Revision">Cluster revision that contains the change.</param>
public sealed record StackChangeResponse(
    DeploymentId? DeploymentId,
    string Revision,
    StackChangePlan Plan,
    IReadOnlyList<string> Warnings
);

/// <summary>A running task that moves to a better node.</summary>
/// <param name="Why">The reason, with numbers, for display.</param>
/// <param name="IsUnderWay">The move had already been decided before this request.</param>
public sealed record RebalanceMove(TaskId Id, string Task, string From, string To, string Why, bool IsUnderWay);
