using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.NodeOperations;
using Gantry.Model.Threading;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>The state changes of operations. Pure.</summary>
internal static class NodeOperationTransitions
{
    private const int MaxAttempts = 5;
    private const int MaxKept = 200;

    private static readonly Backoff RetryBackoff = new(TimeSpan.FromSeconds(1), TimeSpan.FromMinutes(1));

    /// <summary>Records the end of an attempt, unless the operation has ended meanwhile.</summary>
    /// <param name="failure">Null if the attempt succeeded.</param>
    public static void RecordAttempt(Transaction tx, int id, NodeOperationException? failure, DateTimeOffset now)
    {
        if (tx.State.FindOperation(id) is not { State: NodeOperationState.Running } operation)
            return;

        if (failure is null)
        {
            tx.Put(
                operation with
                {
                    State = NodeOperationState.Succeeded,
                    EndedAt = now,
                    Problem = null,
                    SealedInput = null,
                }
            );
            RecordEvent(tx, operation, now, NodeOperationEventType.Succeeded, "succeeded.");
            RemoveOldest(tx);
            return;
        }

        operation = operation with { Failures = operation.Failures + 1, Problem = failure.Message };
        if (failure.IsTransient && operation.Failures < MaxAttempts)
            tx.Put(
                operation with
                {
                    State = NodeOperationState.Pending,
                    RetryAt = now + RetryBackoff.GetDelay(operation.Failures - 1),
                }
            );
        else
            Fail(tx, operation, failure.Message, now);
    }

    public static void Fail(Transaction tx, NodeOperation operation, string problem, DateTimeOffset now)
    {
        tx.Put(operation with { State = NodeOperationState.Failed, EndedAt = now, Problem = problem });
        RecordEvent(tx, operation, now, NodeOperationEventType.Failed, $"failed. {problem}");
        RemoveOldest(tx);
    }

    /// <summary>Stops an operation where it is. What it has done stays.</summary>
    /// <exception cref="ApiProblemException">It has ended, or is a rollback that still waits.</exception>
    public static void Cancel(ChangeContext change, NodeOperation operation)
    {
        if (!operation.IsActive)
            throw ApiProblemFactory.CreateConflict($"Operation {operation.Id} has already ended.");
        if (operation.IsRollback && operation.DependsOn.Any(id => change.Tx.State.FindOperation(id)?.IsActive == true))
            throw ApiProblemFactory.CreateRefused(
                $"Operation {operation.Id} runs only if operation {operation.DependsOn[0]} fails. Cancel that one instead."
            );

        change.Tx.Put(
            operation with
            {
                State = NodeOperationState.Cancelled,
                EndedAt = change.Now,
                Problem = $"It was cancelled by user {change.Actor}.",
            }
        );
        change.RecordEvent(
            NodeOperationEventType.Cancelled,
            $"{change.Actor} cancelled {Describe(change.Tx.State, operation)}."
        );
    }

    /// <summary>Queues an operation again, with the others of its request that did not succeed.</summary>
    /// <exception cref="ApiProblemException">It has not failed, or can no longer be repeated.</exception>
    public static void Retry(ChangeContext change, NodeOperation operation)
    {
        var batch = change.Tx.State.GetLatestBatch(operation.Subject);
        if (!operation.HasStopped)
            throw ApiProblemFactory.CreateConflict($"Operation {operation.Id} has neither failed nor been cancelled.");
        if (!batch.Contains(operation))
            throw ApiProblemFactory.CreateRefused(
                $"Operation {operation.Id} is outdated: operation {batch[0].Id} has changed {operation.Subject} since."
            );
        if (!operation.CanRetry)
            throw ApiProblemFactory.CreateRefused(
                $"Operation {operation.Id} needs new checks and a new plan. Request the change again instead."
            );

        foreach (var stopped in batch.Where(other => other.HasStopped && other.CanRetry))
            change.Tx.Put(
                stopped with
                {
                    State = NodeOperationState.Pending,
                    QueuedAt = change.Now,
                    StartedAt = null,
                    EndedAt = null,
                    Failures = 0,
                    RetryAt = null,
                    Problem = null,
                    Output = [],
                }
            );
        change.RecordEvent(
            NodeOperationEventType.Retried,
            $"{change.Actor} retried {Describe(change.Tx.State, operation)}."
        );
    }

    // Two at a time, so that the history shrinks faster than it grows.
    private static void RemoveOldest(Transaction tx)
    {
        var all = tx.State.GetAll<NodeOperation>().ToList();
        var active = all.Where(operation => operation.IsActive).Select(operation => operation.Batch).ToHashSet();
        foreach (var old in all.SkipLast(MaxKept).Where(operation => !active.Contains(operation.Batch)).Take(2))
            tx.Remove(old);
    }

    private static string Describe(Snapshot state, NodeOperation operation) =>
        $"operation {operation.Id} ({operation.Type} of {operation.Subject}{(operation.NodeId is { } node ? $" on node {state.GetNodeName(node)}" : "")})";

    // Moves, backups and builds record events of their own.
    private static void RecordEvent(
        Transaction tx,
        NodeOperation operation,
        DateTimeOffset now,
        string type,
        string outcome
    )
    {
        if (!operation.CopiesData && operation.Type != NodeOperationType.BuildCommit)
            tx.AddEvent(
                new ClusterEvent(now, type, $"The {Describe(tx.State, operation)} {outcome}")
                {
                    NodeId = operation.NodeId,
                }
            );
    }
}
