using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>One attempt of an operation: what its handler can read, send and record.</summary>
internal sealed class NodeOperationAttempt(
    NodeOperation operation,
    StateStore store,
    NodeClient client,
    IdGenerator ids,
    TimeProvider time
)
{
    private const int MaxLines = 200;
    private const int MaxLineLength = 1_000;

    /// <summary>As it is stored now.</summary>
    public NodeOperation Operation => State.FindOperation(operation.Id) ?? operation;

    public NodeId NodeId =>
        operation.NodeId ?? throw new InvalidOperationException($"Operation {operation.Id} has no node.");

    public Snapshot State => store.Current;

    /// <summary>The administrator who queued it. Its changes are recorded under that name.</summary>
    public Caller Caller => new(operation.CreatedBy ?? "gantry", AccessLevel.Admin);

    /// <summary>Runs a command on the operation's node.</summary>
    public Task<T> SendAsync<T>(NodeCommand<T> command, CancellationToken ct) => SendAsync(NodeId, command, ct);

    public Task<T> SendAsync<T>(NodeId node, NodeCommand<T> command, CancellationToken ct) =>
        State.Find(node) is null
            ? throw new NodeOperationException("Its node was removed from the cluster.")
            : client.CallAsync(
                node,
                command,
                update => update.Output is { } line ? LogAsync(line, ct) : ReportAsync(update.Progress, ct),
                ct
            );

    /// <param name="progress">Null when nothing is being copied any more.</param>
    public Task ReportAsync(TransferProgress? progress, CancellationToken ct) =>
        SaveAsync(current => current with { Progress = progress }, ct);

    /// <summary>Adds a line to the operation's output. Lines beyond the limit are dropped.</summary>
    public Task LogAsync(string line, CancellationToken ct) =>
        UpdateAsync(
            change =>
            {
                if (change.Tx.State.FindOperation(operation.Id) is { Output.Count: < MaxLines } current)
                    change.Tx.Put(
                        current with
                        {
                            Output = [.. current.Output, line[..Math.Min(line.Length, MaxLineLength)]],
                        }
                    );
            },
            ct
        );

    /// <summary>Saves progress in the stored operation.</summary>
    public Task SaveAsync(Func<NodeOperation, NodeOperation> update, CancellationToken ct) =>
        UpdateAsync(change => change.Tx.Put(update(change.Tx.State.FindOperation(operation.Id)!)), ct);

    /// <summary>Commits a change, unless the operation has been cancelled or has timed out.</summary>
    public async Task UpdateAsync(Action<ChangeContext> change, CancellationToken ct) =>
        await store.UpdateAsync(
            tx =>
            {
                if (tx.State.FindOperation(operation.Id) is not { State: NodeOperationState.Running })
                    throw new NodeOperationException("The operation has ended.");
                change(new ChangeContext(tx, Caller.Actor, time.GetUtcNow(), ids));
            },
            ct
        );

    public Task WaitUntilAsync(Func<Snapshot, bool> condition, CancellationToken ct) =>
        store.WaitUntilAsync(condition, ct);
}
