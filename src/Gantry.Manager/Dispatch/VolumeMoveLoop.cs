using Gantry.Manager.Leadership;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>Starts queued volume moves, and ends those that cannot continue.</summary>
/// <remarks>
/// An interrupted move is never resumed, because the workers lose the transfer state when their streams close. Aborting
/// is safe at any step: until the last transaction, the source remains the volume's home and is only read.
/// </remarks>
internal sealed class VolumeMoveLoop(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    ILogger<VolumeMoveLoop> log
) : SnapshotLoop(store, time, log)
{
    private readonly Dictionary<string, (Task Task, CancellationTokenSource Stop)> _runs = [];

    // A move in the restored state must end.
    protected override bool RunsDuringRestore => true;

    protected override async Task<TimeSpan?> ReconcileAsync(Snapshot state, CancellationToken ct)
    {
        var moves = state
            .Volumes.Select(v => v.Move)
            .OfType<VolumeMove>()
            .Where(m => m.IsActive)
            .DistinctBy(m => m.Id)
            .ToList();
        await StopRunsAsync(_runs.Keys.Except(moves.Select(m => m.Id)));
        foreach (var move in moves)
            await AdvanceAsync(state, move, ct);
        return null;
    }

    protected override Task StopAsync() => StopRunsAsync(_runs.Keys);

    private async Task StopRunsAsync(IEnumerable<string> ids)
    {
        foreach (var id in ids.ToList())
        {
            _runs.Remove(id, out var run);
            using var stop = run.Stop;
            await stop.CancelAsync();
            await run.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task AdvanceAsync(Snapshot state, VolumeMove move, CancellationToken ct)
    {
        var isRunning = _runs.TryGetValue(move.Id, out var run);
        var problem = FindLostNode(state, move)
            ?? (
                isRunning ? run.Task.Exception?.InnerException?.Message
                : move.Phase == VolumeMovePhase.Queued ? null
                : "The manager was restarted or replaced"
            );
        if (problem is not null)
        {
            await Store.UpdateAsync(tx => VolumeMoveTransitions.Fail(tx, move.Id, problem, Time.GetUtcNow()), ct);
        }
        else if (!isRunning)
        {
            var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
            _runs[move.Id] = (new VolumeMoveRun(Store, move, nodeClient, Time).RunAsync(stop.Token), stop);
        }
    }

    // A stream to a node that is cut off does not end by itself.
    private static string? FindLostNode(Snapshot state, VolumeMove move) =>
        ((NodeId[])[move.From, move.To])
            .Where(node => state.Find(node)?.State is not (NodeState.Ready or NodeState.Suspected))
            .Select(node => $"Node {state.GetNodeName(node)} or its Docker Engine is unreachable")
            .FirstOrDefault();
}
