using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Changes;

/// <summary>Keeps a stack stopped while its volumes are restored. Its services would otherwise mix old and restored data. Pure.</summary>
internal static class RestoreGuard
{
    /// <param name="outcome">The result of the change that is in the transaction. A refusal empties the transaction.</param>
    public static StackChangeOutcome Check(ChangeContext context, StackChangeOutcome outcome)
    {
        var tx = context.Tx;
        if (
            outcome is not StackChangeOutcome.DeploymentStarted { Stack: var name }
            || !StartsService(tx, name)
            || FindRestore(tx.State, name) is not { } restore
        )
            return outcome;
        tx.Reset();
        return new StackChangeOutcome.Rejected(
            $"Stack '{name}' cannot start while operation {restore.Id} restores its volumes. "
        )
        {
            NextStep = NextSteps.CancelOperation(restore.Id),
        };
    }

    private static bool StartsService(Transaction tx, string name)
    {
        if (
            tx.Base.FindStack(name) is not { } before
            || tx.State.FindStack(name) is not { IsStopped: false, IsRemoved: false } after
        )
            return false;
        return before.IsStopped || (before.StoppedServices ?? []).Any(service => !after.Stops(service));
    }

    private static NodeOperation? FindRestore(Snapshot state, string stack) =>
        state
            .GetAll<NodeOperation>()
            .FirstOrDefault(operation =>
                operation is { IsActive: true, Restore: { Path: null } input }
                && input.Volumes.Any(volume => state.FindVolume(volume)?.Stack == stack)
            );
}
