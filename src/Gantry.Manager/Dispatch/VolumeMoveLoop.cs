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
) : LeaderLoop(time, log)
{
    protected override async Task WatchAsync(CancellationToken leadership)
    {
        var runs = new Dictionary<string, (Task Task, CancellationTokenSource Stop)>();
        try
        {
            while (true)
            {
                var state = store.Current;
                var moves = state
                    .Volumes.Select(v => v.Move)
                    .OfType<VolumeMove>()
                    .Where(m => m.IsActive)
                    .DistinctBy(m => m.Id)
                    .ToList();
                foreach (var id in runs.Keys.Except(moves.Select(m => m.Id)).ToList())
                    await StopAsync(runs, id);
                foreach (var move in moves)
                    await AdvanceAsync(state, move, runs, leadership);
                await store.WaitForChangeAsync(state.Revision, leadership);
            }
        }
        finally
        {
            foreach (var id in runs.Keys.ToList())
                await StopAsync(runs, id);
        }
    }

    private static async Task StopAsync(Dictionary<string, (Task Task, CancellationTokenSource Stop)> runs, string id)
    {
        runs.Remove(id, out var run);
        using var stop = run.Stop;
        await stop.CancelAsync();
        await run.Task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task AdvanceAsync(
        Snapshot state,
        VolumeMove move,
        Dictionary<string, (Task Task, CancellationTokenSource Stop)> runs,
        CancellationToken ct
    )
    {
        var isRunning = runs.TryGetValue(move.Id, out var run);
        var problem = FindLostNode(state, move)
            ?? (
                isRunning ? run.Task.Exception?.InnerException?.Message
                : move.Phase == VolumeMovePhase.Queued ? null
                : "The manager was restarted or replaced"
            );
        if (problem is not null)
        {
            await store.UpdateAsync(tx => VolumeMoveTransitions.Fail(tx, move.Id, problem, Time.GetUtcNow()), ct);
        }
        else if (!isRunning)
        {
            var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
            runs[move.Id] = (new VolumeMoveRun(store, move, nodeClient, Time).RunAsync(stop.Token), stop);
        }
    }

    // A stream to a node that is cut off does not end by itself.
    private static string? FindLostNode(Snapshot state, VolumeMove move) =>
        ((NodeId[])[move.From, move.To])
            .Where(node => state.Find(node)?.State is not (NodeState.Ready or NodeState.Suspected))
            .Select(node => $"Node {state.GetNodeName(node)} or its Docker Engine is unreachable")
            .FirstOrDefault();
}
