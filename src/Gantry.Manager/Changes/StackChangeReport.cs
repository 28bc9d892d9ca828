using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Store;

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

    /// <summary>For a dry run that has reached its transaction: the states around it. Otherwise null.</summary>
    public TriedChange? Tried { get; init; }

    /// <summary>What the review must say in addition to the plan, and its lowest risk.</summary>
    public ChangeReview Review { get; init; } = ChangeReview.Harmless();

    /// <summary>Whether the request itself names what it replaces, so that the plan is no reason to ask.</summary>
    public bool IsRoutine { get; init; }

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

    /// <summary>Adds to the <see cref="Review"/>.</summary>
    public StackChangeReport Announce(ChangeReview review)
    {
        var graver = review.Risk > Review.Risk ? review : Review;
        return this with { Review = graver with { Effects = [.. Review.Effects, .. review.Effects] } };
    }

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

/// <summary>The states before and after the transaction of a dry run. No loop has acted on the second.</summary>
internal sealed record TriedChange(Snapshot Before, Snapshot After);
