using Gantry.Model.Deployments;
using Gantry.Model.Events;
using Gantry.Model.Stacks;
using Gantry.Orchestration.Reconcile.Rollouts;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>Records that a stack cannot be reconciled, and that it can again. Idempotent.</summary>
internal static class StackFailureRecorder
{
    private const int MaxErrorLength = 300;

    public static void Apply(
        Transaction tx,
        ReconcileScope scope,
        IReadOnlyDictionary<string, Exception> failures,
        DateTimeOffset now
    )
    {
        var state = tx.State;
        var stacks = failures.Keys.Union(scope.GetStacks(state)).Select(state.FindStack).OfType<Stack>();
        foreach (var stack in stacks.TakeWhile(_ => !tx.IsFull))
        {
            if (failures.TryGetValue(stack.Name, out var exception))
                RecordFailure(tx, stack, exception, now);
            else if (
                stack is { Failure: not null, IsRemoved: false }
                && !state.GetServices(stack.Name).Any(s => s.IsRemoved)
            )
                RecordRecovery(tx, stack, now);
        }
    }

    private static void RecordFailure(Transaction tx, Stack stack, Exception exception, DateTimeOffset now)
    {
        // Deployments get one more round, in which removed services no longer depend on their spec.
        var deployments = tx
            .State.GetDeployments(stack.Name)
            .Where(deployment => stack.Failure is not null && deployment.State == DeploymentState.Running)
            .ToList();

        // The text can differ in each round, and each write starts another round.
        if (stack.Failure is not null && deployments.Count == 0)
            return;

        var error = string.Concat(exception.Message.Split('\n')[0].EnumerateRunes().Take(MaxErrorLength));
        var message =
            $"An internal error keeps Gantry from starting, replacing or stopping the tasks of stack {stack.Name}: {error}";
        tx.Put(stack with { Failure = new ReconcileFailure(message, stack.Failure?.Since ?? now) });
        if (stack.Failure is null)
            tx.AddEvent(new ClusterEvent(now, EventType.StackReconcileFailed, message) { Stack = stack.Name });
        foreach (var deployment in deployments.TakeWhile(_ => !tx.IsFull))
            DeploymentProgressRecorder.RecordEnd(tx, deployment, DeploymentState.Failed, message, now);
    }

    private static void RecordRecovery(Transaction tx, Stack stack, DateTimeOffset now)
    {
        tx.Put(stack with { Failure = null });
        tx.AddEvent(
            new ClusterEvent(now, EventType.StackRecovered, $"Stack {stack.Name} is reconciled again.")
            {
                Stack = stack.Name,
            }
        );
    }
}
