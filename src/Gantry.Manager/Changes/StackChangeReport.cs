using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;

namespace Gantry.Manager.Changes;

/// <summary>A change with everything that its response needs.</summary>
/// <param name="Revision">
/// The revision that contains the change; for a dry run, the one that the plan was made from.
/// </param>
internal sealed record StackChangeReport(StackChangeOutcome Outcome, bool IsDryRun, ClusterRevision Revision)
{
    /// <summary>
    /// Makes the plan, which takes seconds for ten thousand tasks; given true, one that only names the stack. Returns
    /// null for a refusal.
    /// </summary>
    public Func<bool, StackChangePlan?> Plan { get; init; } = static _ => null;

    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <inheritdoc cref="StackChangeResponse.Diff"/>
    public string? Diff { get; init; }

    /// <inheritdoc cref="StackChangeResponse.BuildingCommit"/>
    public string? BuildingCommit => (Outcome as StackChangeOutcome.Unchanged)?.BuildingCommit;

    /// <summary>The deployment to follow; null when none is in progress.</summary>
    public DeploymentId? DeploymentId =>
        IsDryRun
            ? null
            : Outcome switch
            {
                StackChangeOutcome.DeploymentStarted created => created.DeploymentId,
                StackChangeOutcome.Unchanged unchanged => unchanged.UnderWay,
                _ => null,
            };

    /// <summary>Returns all warnings by kind: dangers first, then the state of the stack, then the others in their order.</summary>
    public List<WarningGroup> GroupWarnings() =>
        [
            .. Warnings
                .Union(Outcome.Warnings)
                .Except(Outcome.WarningGroups.SelectMany(group => group.Messages))
                .Select(warning => new WarningGroup(WarningGroup.Status, [warning]))
                .Concat(
                    Outcome.WarningGroups.GroupBy(
                        group => group.Kind,
                        (kind, same) => new WarningGroup(kind, [.. same.SelectMany(group => group.Messages).Distinct()])
                    )
                )
                .OrderByDescending(group => group.Kind == WarningGroup.Dangers),
        ];
}
