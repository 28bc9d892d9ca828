using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Model.Settings;
using Gantry.Orchestration.Queries;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// The node state changes that follow from received and missed heartbeats. Pure. When more than half of three or more
/// nodes fall silent within one window, the manager itself has probably lost its network: no node is marked as down
/// until one responds, or a user declares it lost.
/// </summary>
/// <param name="NextLook">
/// Time until the next state change if no heartbeat arrives; null if there would be none.
/// </param>
internal sealed record NodeLivenessDecision(
    IReadOnlyList<NodeStateChange> Turns,
    bool IsMassSilence,
    TimeSpan? NextLook
)
{
    private const int MinNodesForMassFailure = 3;

    /// <param name="getHeartbeatAge">
    /// Returns how long a node was silent; null when no heartbeat was received since the manager started.
    /// </param>
    /// <param name="sinceMassSilence">
    /// The time since most nodes were last silent. They do not all return at the same instant, so each gets its timeout again.
    /// </param>
    public static NodeLivenessDecision Decide(
        IEnumerable<Node> nodes,
        Func<NodeId, TimeSpan?> getHeartbeatAge,
        TimeSpan sinceStart,
        TimeSpan sinceMassSilence,
        HeartbeatSettings liveness
    )
    {
        var heartbeatAges = nodes
            .Where(n => n.State is not (NodeState.Unknown or NodeState.Incompatible or NodeState.Unrecognized))
            .Select(n => new HeartbeatAge(
                n,
                getHeartbeatAge(n.Id) ?? SubtractRestartGrace(sinceStart, liveness),
                getHeartbeatAge(n.Id) is not null
            ))
            .ToList();
        var live = heartbeatAges.Where(h => h.Node.State != NodeState.Down).ToList();

        // One heartbeat earlier than suspicion, so that the first of many silent nodes is not treated as the only one.
        var quiet = live.Count(h => h.Silence >= liveness.SuspectAfter - liveness.HeartbeatEvery);
        var isMass = live.Count >= MinNodesForMassFailure && quiet * 2 > live.Count;
        var changes = heartbeatAges
            .Select(h => DecideStateChange(h, isMass, sinceMassSilence, liveness))
            .OfType<NodeStateChange>()
            .ToList();
        var waits = live.SelectMany(h =>
                (TimeSpan[])[liveness.SuspectAfter - h.Silence, liveness.DownAfter - h.Silence]
            )
            .Append(liveness.DownAfter - sinceMassSilence)
            .Where(w => w > TimeSpan.Zero);
        return new NodeLivenessDecision(changes, isMass, waits.Select(w => (TimeSpan?)w).DefaultIfEmpty().Min());
    }

    private static NodeStateChange? DecideStateChange(
        HeartbeatAge heartbeatAge,
        bool isMass,
        TimeSpan sinceMassSilence,
        HeartbeatSettings liveness
    )
    {
        var (node, silence, hadHeartbeat) = heartbeatAge;
        var connectedState = node.EngineProblem is null ? NodeState.Ready : NodeState.EngineDown;
        if (silence < liveness.SuspectAfter)
            return hadHeartbeat && ServingTaskSelector.IsSilent(node)
                ? new NodeStateChange(node.Id, connectedState)
                : null;

        if (node.State == NodeState.Down)
            return null;
        if (isMass)
            return node.IsHeldBack ? null : new NodeStateChange(node.Id, NodeState.Suspected, IsHeldBack: true);
        if (silence >= liveness.DownAfter && sinceMassSilence >= liveness.DownAfter)
            return new NodeStateChange(node.Id, NodeState.Down);
        return node.State == NodeState.Suspected ? null : new NodeStateChange(node.Id, NodeState.Suspected);
    }

    private static TimeSpan SubtractRestartGrace(TimeSpan sinceStart, HeartbeatSettings liveness)
    {
        var beyond = sinceStart - (liveness.RestartGrace - liveness.SuspectAfter);
        return beyond > TimeSpan.Zero ? beyond : TimeSpan.Zero;
    }

    private sealed record HeartbeatAge(Node Node, TimeSpan Silence, bool WasHeard);
}
