using Gantry.Manager.Changes;
using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Ids;
using Gantry.Model.NodeOperations;
using Gantry.Model.Tasks;
using Gantry.Model.Volumes;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Data.VolumeMoves;

/// <summary>The operation that moves volumes to another node.</summary>
/// <remarks>
/// Each attempt copies from the start, because workers drop a transfer when its stream closes. That is safe at any step:
/// until the last transaction, the source remains the home and is only read.
/// </remarks>
internal sealed class VolumeMoveHandler(
    NodeClient nodeClient,
    Func<Snapshot, ServiceTask, AssignedTask?> createAssignment,
    TimeProvider time
) : INodeOperationHandler
{
    private static readonly TimeSpan Timeout = TimeSpan.FromDays(7);

    public static NodeOperation Enqueue(ChangeContext change, string volume, NodeId source) =>
        new NodeOperationBatch(change).Add(NodeOperationType.MoveVolume, $"move/{volume}", source, Timeout);

    public bool CanRun(NodeOperationType type) => type == NodeOperationType.MoveVolume;

    public async Task RunAsync(NodeOperationAttempt attempt, CancellationToken ct)
    {
        if (GetMove(attempt) is { IsActive: true } move)
            await new VolumeMoveRun(attempt, move, nodeClient, createAssignment, time).RunAsync(ct);
        if (GetMove(attempt) is { Phase: VolumeMovePhase.Failed, Message: { } message })
            throw new NodeOperationException(message);
    }

    private static VolumeMove GetMove(NodeOperationAttempt attempt) =>
        attempt
            .State.Volumes.Select(volume => volume.Move)
            .FirstOrDefault(move => move?.Operation == attempt.Operation.Id)
        ?? throw new NodeOperationException("The volume was removed or moved again. See 'gantry volume ls'.");
}
