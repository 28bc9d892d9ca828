using Gantry.Model.Api;
using Gantry.Model.NodeOperations;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Reads operations from a snapshot. Pure.</summary>
internal static class NodeOperationQueries
{
    extension(Snapshot state)
    {
        public NodeOperation? FindOperation(int id) => state.FindByName<NodeOperation>(NodeOperation.GetKey(id));

        /// <summary>Returns the operations of a subject that the last request queued, in order.</summary>
        public List<NodeOperation> GetLatestBatch(string subject)
        {
            var all = state.GetAll<NodeOperation>().Where(operation => operation.Subject == subject).ToList();
            return all.FindAll(operation => operation.Batch == all[^1].Batch);
        }

        /// <summary>Returns the stack whose data an operation moves, backs up or restores; null if there is none.</summary>
        /// <remarks>The subject of a move or failover ends with its volume.</remarks>
        public string? FindStackName(NodeOperation operation) =>
            operation.Type is NodeOperationType.MoveVolume or NodeOperationType.FailOverVolume
                ? state.FindVolume(operation.Subject.Split('/')[^1])?.Stack
                : operation.RepositoryStack;

        public NodeOperationItem ToItem(NodeOperation operation) =>
            new(
                operation.Id,
                operation.Batch,
                operation.Type,
                operation.Subject,
                operation.NodeId is { } node ? state.GetNodeName(node) : null,
                operation.State,
                operation.IsActive
                    ? NodeOperationDecision.DescribeWait(state, operation) ?? operation.Problem
                    : operation.Problem,
                operation.Failures,
                operation.DependsOn,
                operation.IsRollback,
                operation.CreatedBy,
                operation.QueuedAt,
                operation.QueuedAt + operation.Timeout,
                operation.StartedAt,
                operation.EndedAt,
                operation.Output,
                operation.IsActive ? operation.Progress : null
            )
            {
                Stack = state.FindStackName(operation),
            };
    }
}
