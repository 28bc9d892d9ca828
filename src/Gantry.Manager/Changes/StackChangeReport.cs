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
}
