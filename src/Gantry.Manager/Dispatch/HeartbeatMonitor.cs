using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Dispatch;

/// <summary>Decides from missed heartbeats which nodes change state. Not thread-safe: used by a single loop.</summary>
internal sealed class HeartbeatMonitor(NodeHeartbeatTracker pulse)
{
    private bool _isMass;

    /// <summary>Decides which nodes change state now. Changes nothing.</summary>
    public NodeLivenessDecision Evaluate(Snapshot state)
    {
        var liveness = state.Settings.Liveness;
        var plan = Plan(node => pulse.GetHeartbeatAge(node, liveness));
        if (IsOver(plan))
            plan = Plan(GetHeartbeatAgeAfterRestart);
        return plan with { Turns = [.. plan.Turns.Select(t => t with { IsWorkerStopped = pulse.IsStopped(t.Node) })] };

        NodeLivenessDecision Plan(Func<NodeId, TimeSpan?> silence) => NodeLivenessDecision.Decide(state.Nodes, silence, pulse.SinceStart, liveness);

        // The manager's network is back, but not all nodes respond at the same instant: the timeout of the others restarts.
        TimeSpan? GetHeartbeatAgeAfterRestart(NodeId node)
        {
            var silence = pulse.GetHeartbeatAge(node, liveness);
            return silence < liveness.SuspectAfter || state.Find(node)?.State == NodeState.Down ? silence : TimeSpan.Zero;
        }
    }

    /// <summary>Whether a decision contains anything to store.</summary>
    public bool IsNews(NodeLivenessDecision plan) => plan.Turns.Count > 0 || plan.IsMassSilence != _isMass;

    /// <summary>Stores the changes that are due now, with their events.</summary>
    public async Task ApplyAsync(StateStore store, TimeProvider time, CancellationToken ct)
    {
        var plan = await store.UpdateAsync(
            tx =>
            {
                var plan = Evaluate(tx.State);
                NodeStateChangeWriter.Apply(tx, plan, _isMass, time.GetUtcNow());
                return plan;
            },
            ct);

        // Only now: the transaction may run again, and would take the loss for one that is already recorded.
        var state = store.Current;
        if (IsOver(plan))
            pulse.CountAnew(state.Nodes.Where(n => n.State != NodeState.Down).Select(n => n.Id), state.Settings.Liveness.SuspectAfter);
        _isMass = plan.IsMassSilence;
    }

    private bool IsOver(NodeLivenessDecision plan) => _isMass && !plan.IsMassSilence;
}
