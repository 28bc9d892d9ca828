using Gantry.Manager.Changes;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Queues the operations of one request in its transaction.</summary>
internal sealed class NodeOperationBatch(ChangeContext change)
{
    private int _count;

    /// <summary>The ID of its first operation.</summary>
    public int Id { get; } = (change.Tx.State.GetAll<NodeOperation>().LastOrDefault()?.Id ?? 0) + 1;

    /// <param name="configure">Sets dependencies and input.</param>
    public NodeOperation Add(
        NodeOperationType type,
        string subject,
        NodeId? node,
        TimeSpan timeout,
        Func<NodeOperation, NodeOperation>? configure = null
    )
    {
        var operation = new NodeOperation(Id + _count++, type, subject, node, timeout)
        {
            Batch = Id,
            CreatedBy = change.Actor.Name,
            QueuedAt = change.Now,
        };
        change.Tx.Put(operation = configure?.Invoke(operation) ?? operation);
        return operation;
    }
}
