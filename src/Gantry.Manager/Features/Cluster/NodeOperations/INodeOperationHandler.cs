using Gantry.Model.NodeOperations;

namespace Gantry.Manager.Features.Cluster.NodeOperations;

/// <summary>Carries out some types of operations on the leader.</summary>
internal interface INodeOperationHandler
{
    bool CanRun(NodeOperationType type);

    /// <summary>Runs one attempt. It must be safe to repeat from any point, because a new leader starts it again.</summary>
    /// <exception cref="NodeOperationException">The attempt failed.</exception>
    Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct);
}
