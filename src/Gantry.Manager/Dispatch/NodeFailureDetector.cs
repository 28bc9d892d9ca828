using Gantry.Manager.Leadership;
using Gantry.Manager.State;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Microsoft.Extensions.Logging;

namespace Gantry.Manager.Dispatch;

/// <summary>Detects nodes that stop sending heartbeats, and those that return.</summary>
internal sealed partial class NodeFailureDetector(StateStore store, NodeHeartbeatTracker pulse, TimeProvider time, ILogger<NodeFailureDetector> log) : LeaderLoop(time, log)
{
    /// <summary>If a wait took this much longer than planned, the manager itself was suspended and may have missed heartbeats.</summary>
    private static readonly TimeSpan Overslept = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan LeastWait = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan MostWait = TimeSpan.FromSeconds(10);

    private readonly TimeProvider _time = time;
    private readonly HeartbeatMonitor _silence = new(pulse);

    protected override async Task WatchAsync(CancellationToken leadership)
    {
        while (!leadership.IsCancellationRequested)
        {
            if (_silence.IsNews(_silence.Evaluate(store.Current)) || NodeStateChangeWriter.Settled(store.Current, _time.GetUtcNow()).Any())
                await _silence.ApplyAsync(store, _time, leadership);

            var wait = Wait(_silence.Evaluate(store.Current));
            var asleep = _time.GetTimestamp();
            await pulse.WaitAsync(store.Current.Nodes.Where(n => n.State is NodeState.Down or NodeState.Suspected).Select(n => n.Id), wait, leadership);
            if (_time.GetElapsedTime(asleep) > wait + Overslept)
            {
                LogOverslept(_time.GetElapsedTime(asleep).TotalSeconds);
                pulse.StartAgain();
            }
        }
    }

    private TimeSpan Wait(NodeLivenessDecision plan)
    {
        var now = _time.GetUtcNow();
        var settles = store.Current.Nodes.Select(n => n.SettledAt - now).Where(w => w is not null).DefaultIfEmpty().Min();
        var wait = settles is null || plan.NextLook < settles ? plan.NextLook ?? MostWait : settles.Value;
        return wait < LeastWait ? LeastWait : wait > MostWait ? MostWait : wait;
    }

    [LoggerMessage(LogLevel.Warning, "This manager was suspended for {Seconds:0} s; restarting the heartbeat timeouts of all nodes")]
    private partial void LogOverslept(double seconds);
}

/// <summary>Writes node state changes to the store, with their events.</summary>
internal static class NodeStateChangeWriter
{
    public const string HeldBack = NodeLossTracker.HeldBack;

    /// <param name="wasMassSilence">The value of the previous decision.</param>
    public static void Apply(Transaction tx, NodeLivenessDecision plan, bool wasMassSilence, DateTimeOffset now)
    {
        foreach (var settled in Settled(tx.State, now).ToList())
            tx.Put(settled with { SettledAt = null, Problem = settled.EngineProblem });
        foreach (var turn in plan.Turns)
        {
            if (tx.State.Find(turn.Node) is { } node)
                Turn(tx, node, turn, now);
        }

        if (plan.IsMassSilence == wasMassSilence)
            return;
        tx.AddEvent(plan.IsMassSilence
            ? new ClusterEvent(now, EventType.ClusterMassSilence, "More than half of the nodes became unreachable at once. This manager has probably lost its network connection, so it does not replace any tasks until a node responds. If a node is really gone, run 'gantry node declare-lost NODE'.")
            : new ClusterEvent(now, EventType.ClusterSilenceOver, "Task replacement has resumed, after a pause because too many nodes were unreachable. Nodes that are still unreachable are now marked as down."));
    }

    /// <summary>Flapping nodes that have now been stable for long enough.</summary>
    public static IEnumerable<Node> Settled(Snapshot state, DateTimeOffset now) => state.Nodes.Where(n => NodeLossTracker.HasSettled(n, now));

    private static void Turn(Transaction tx, Node node, NodeStateChange turn, DateTimeOffset now)
    {
        var next = node with { State = turn.To, StateSince = now, Problem = node.EngineProblem };
        switch (turn)
        {
            case { IsHeldBack: true }:
                tx.Put(next with { Problem = HeldBack });
                break;
            case { To: NodeState.Suspected, IsWorkerStopped: true }:
                tx.Put(next with { Problem = "its worker was stopped; its containers keep running" });
                tx.AddEvent(Event(EventType.NodeWorkerStopped, $"The worker of node {node.Name} was stopped. Its containers keep running; other replicas take their new traffic until it is back."));
                break;
            case { To: NodeState.Suspected }:
                tx.Put(next with { Problem = "heartbeat missed: other replicas take the new traffic of its tasks" });
                tx.AddEvent(Event(EventType.NodeSuspected, $"Node {node.Name} missed its heartbeats: other replicas take the new traffic of its tasks until it is reachable again."));
                break;
            case { To: NodeState.Down }:
                tx.Put(NodeLossTracker.Down(next, now));
                tx.AddEvent(Event(EventType.NodeDown, $"Node {node.Name} is unreachable and marked as down: its tasks are replaced on other nodes."));
                break;
            case { To: var to } when node.State == to:
                tx.Put(next);
                break;
            default:
                tx.Put(node.State == NodeState.Down ? NodeLossTracker.Returned(next, now) : next);
                tx.AddEvent(Event(turn.To == NodeState.Ready ? EventType.NodeReady : EventType.NodeEngineDown, $"Node {node.Name} is reachable again."));
                break;
        }

        ClusterEvent Event(string type, string text) => new(now, type, text) { NodeId = node.Id };
    }
}

/// <summary>A node's new state.</summary>
/// <param name="IsHeldBack">Most other nodes are silent too, so the node is not marked as suspected or down.</param>
internal sealed record NodeStateChange(NodeId Node, NodeState To, bool IsHeldBack = false)
{
    /// <summary>The node is silent because its worker stopped in order.</summary>
    public bool IsWorkerStopped { get; init; }
}

/// <summary>Decides from missed heartbeats which nodes change state. Not thread-safe: used by a single loop.</summary>
internal sealed class HeartbeatMonitor(NodeHeartbeatTracker pulse)
{
    private bool _isMass;

    /// <summary>Decides which nodes change state now. Changes nothing.</summary>
    public NodeLivenessDecision Evaluate(Snapshot state)
    {
        var liveness = state.Settings.Liveness;
        var plan = Plan(node => pulse.SilenceOf(node, liveness));
        if (IsOver(plan))
            plan = Plan(AfterRestart);
        return plan with { Turns = [.. plan.Turns.Select(t => t with { IsWorkerStopped = pulse.IsStopped(t.Node) })] };

        NodeLivenessDecision Plan(Func<NodeId, TimeSpan?> silence) => NodeLivenessDecision.For(state.Nodes, silence, pulse.SinceStart, liveness);

        // The manager's network is back, but not all nodes respond at the same instant: the timeout of the others restarts.
        TimeSpan? AfterRestart(NodeId node)
        {
            var silence = pulse.SilenceOf(node, liveness);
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

/// <summary>
/// The node state changes that follow from received and missed heartbeats. Pure. When more than half of three or more
/// nodes fall silent within one window, the manager itself has probably lost its network: no node is marked as down
/// until one responds, or a user declares it lost.
/// </summary>
/// <param name="NextLook">Time until the next state change if no heartbeat arrives; null if there would be none.</param>
internal sealed record NodeLivenessDecision(IReadOnlyList<NodeStateChange> Turns, bool IsMassSilence, TimeSpan? NextLook)
{
    private const int FewestForMass = 3;

    /// <param name="silence">Returns how long a node was silent; null when no heartbeat was received since the manager started.</param>
    public static NodeLivenessDecision For(IEnumerable<Node> nodes, Func<NodeId, TimeSpan?> silence, TimeSpan sinceStart, HeartbeatSettings liveness)
    {
        var heard = nodes.Where(n => n.State is not (NodeState.Unknown or NodeState.Incompatible or NodeState.Unrecognized))
            .Select(n => new HeartbeatAge(n, silence(n.Id) ?? AfterGrace(sinceStart, liveness), silence(n.Id) is not null)).ToList();
        var live = heard.Where(h => h.Node.State != NodeState.Down).ToList();

        // One heartbeat earlier than suspicion, so that the first of many silent nodes is not treated as the only one.
        var quiet = live.Count(h => h.Silence >= liveness.SuspectAfter - liveness.HeartbeatEvery);
        var isMass = live.Count >= FewestForMass && quiet * 2 > live.Count;
        var turns = heard.Select(h => TurnOf(h, isMass, liveness)).OfType<NodeStateChange>().ToList();
        var waits = live.SelectMany(h => (TimeSpan[])[liveness.SuspectAfter - h.Silence, liveness.DownAfter - h.Silence]).Where(w => w > TimeSpan.Zero);
        return new NodeLivenessDecision(turns, isMass, waits.Select(w => (TimeSpan?)w).DefaultIfEmpty().Min());
    }

    private static NodeStateChange? TurnOf(HeartbeatAge heard, bool isMass, HeartbeatSettings liveness)
    {
        var (node, silence, wasHeard) = heard;
        var speaking = node.EngineProblem is null ? NodeState.Ready : NodeState.EngineDown;
        if (silence < liveness.SuspectAfter)
        {
            var isMissed = node.State is NodeState.Suspected || node.Problem == NodeStateChangeWriter.HeldBack || (node.State is NodeState.Down && wasHeard);
            return isMissed ? new NodeStateChange(node.Id, speaking) : null;
        }

        if (node.State == NodeState.Down)
            return null;
        if (isMass)
            return node.Problem == NodeStateChangeWriter.HeldBack ? null : new NodeStateChange(node.Id, speaking, IsHeldBack: true);
        if (silence >= liveness.DownAfter)
            return new NodeStateChange(node.Id, NodeState.Down);
        return node.State == NodeState.Suspected ? null : new NodeStateChange(node.Id, NodeState.Suspected);
    }

    private static TimeSpan AfterGrace(TimeSpan sinceStart, HeartbeatSettings liveness)
    {
        var beyond = sinceStart - (liveness.RestartGrace - liveness.SuspectAfter);
        return beyond > TimeSpan.Zero ? beyond : TimeSpan.Zero;
    }

    private sealed record HeartbeatAge(Node Node, TimeSpan Silence, bool WasHeard);
}
