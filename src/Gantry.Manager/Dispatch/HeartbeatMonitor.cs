using Gantry.Model.Nodes;
using Gantry.Model.Upgrades;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>Decides from missed heartbeats which nodes change state. Not thread-safe: used by a single loop.</summary>
internal sealed class HeartbeatMonitor(NodeHeartbeatTracker heartbeats)
{
    private bool _isMass;

    /// <summary>Decides which nodes change state now. Changes nothing.</summary>
    public NodeLivenessDecision Evaluate(Snapshot state)
    {
        var liveness = state.Settings.Liveness;
        var decision = NodeLivenessDecision.Decide(
            state.Nodes,
            node => heartbeats.GetHeartbeatAge(node, liveness),
            heartbeats.SinceStart,
            _isMass ? TimeSpan.Zero : heartbeats.SinceMassSilence,
            liveness
        );

        // Its containers keep running while it tries a new binary. The upgrade limits how long that takes.
        var upgrading = state.FindByName<ClusterUpgrade>(ClusterUpgrade.Name)?.Current;
        var changes = decision.Turns.Where(t => t.Node != upgrading || t.To != NodeState.Down);
        return decision with
        {
            Turns = [.. changes.Select(t => t with { IsWorkerStopped = heartbeats.IsStopped(t.Node) })],
        };
    }

    /// <summary>Whether a decision contains anything to store.</summary>
    public bool IsNews(NodeLivenessDecision decision) => decision.Turns.Count > 0 || decision.IsMassSilence != _isMass;

    /// <summary>Stores the changes that are due now, with their events.</summary>
    public async Task ApplyAsync(StateStore store, TimeProvider time, CancellationToken ct)
    {
        var decision = await store.UpdateAsync(
            tx =>
            {
                var decision = Evaluate(tx.State);
                NodeStateChangeWriter.Apply(tx, decision, _isMass, time.GetUtcNow());
                return decision;
            },
            ct
        );

        // Update this state only after the commit. A retried transaction would otherwise treat the loss as already
        // recorded.
        if (_isMass)
            heartbeats.RecordMassSilence();
        _isMass = decision.IsMassSilence;
    }
}
