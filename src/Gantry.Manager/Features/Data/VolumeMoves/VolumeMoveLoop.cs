using Gantry.Manager.Features.Cluster.NodeOperations;
using Gantry.Manager.Leadership;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Features.Data.VolumeMoves;

/// <summary>Ends a move whose operation has stopped or whose node is lost, so that its tasks run on the source again.</summary>
internal sealed class VolumeMoveLoop(StateStore store, TimeProvider time, ILogger<VolumeMoveLoop> log)
    : SnapshotLoop(store, time, log)
{
    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        foreach (var volume in state.Volumes)
        {
            if (volume.Move is { IsActive: true } move && FindProblem(state, move) is { } problem)
                await Store.UpdateAsync(tx => Fail(tx, move, problem), ct);
        }
        return null;
    }

    private static string? FindProblem(Snapshot state, VolumeMove move)
    {
        var operation = state.FindOperation(move.Operation);
        if (operation is not { IsActive: true })
            return operation?.Problem ?? "The manager was replaced";

        // A stream to a node that is cut off does not end by itself.
        return ((NodeId[])[move.From, move.To])
            .Where(node => state.Find(node)?.State is null or NodeState.Down or NodeState.EngineDown)
            .Select(node => $"Node {state.GetNodeName(node)} or its Docker Engine is unreachable")
            .FirstOrDefault();
    }

    private void Fail(Transaction tx, VolumeMove move, string problem)
    {
        if (!tx.State.FindMoving(move.Id).Exists(volume => volume.Move is { IsActive: true }))
            return;
        VolumeMoveTransitions.Fail(tx, move.Id, problem, Time.GetUtcNow());
        if (tx.State.FindOperation(move.Operation) is { IsActive: true } operation)
            NodeOperationTransitions.Fail(tx, operation, problem, Time.GetUtcNow());
    }
}
