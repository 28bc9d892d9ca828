using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>
/// Determines the effects of a change by applying it to a copy that is never committed, with the same functions that
/// carry it out and simulated workers that complete every assignment immediately.
/// </summary>
internal static class StackChangePlanner
{
    /// <param name="limits">
    /// The store's commit limits, so that planned rounds end where real ones would, except for services that need many
    /// rounds.
    /// </param>
    /// <param name="change">Makes the change and returns the name of the stack to show; null when it refuses.</param>
    public static StackChangePlan? Plan(
        Snapshot before,
        CommitSizeLimits limits,
        Func<Transaction, string?> change,
        DateTimeOffset now,
        IdGenerator ids
    )
    {
        var tx = new Transaction(before, limits, static () => { });
        if (change(tx) is not { } stack)
            return null;
        var removesVolumes = tx.State.FindStack(stack) is { IsRemoved: true, RemovesVolumes: true };
        var after = ClusterConvergenceSimulator.Simulate(tx, limits, now, ids);
        return after.FindStack(stack) is { IsRemoved: false, Failure: { } failure }
            ? StackStateDiffBuilder.CreateEmpty(stack, before) with
            {
                Problem = failure.Message,
            }
            : StackStateDiffBuilder.Build(stack, before, after, removesVolumes);
    }
}
