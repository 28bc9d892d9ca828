using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>Writes node state changes to the store, with their events.</summary>
internal static class NodeStateChangeWriter
{
    /// <param name="wasMassSilence">The value of the previous decision.</param>
    public static void Apply(Transaction tx, NodeLivenessDecision decision, bool wasMassSilence, DateTimeOffset now)
    {
        foreach (var settled in FindStabilizedNodes(tx.State, now).ToList())
            tx.Put(settled with { SettledAt = null, Problem = settled.EngineProblem });
        foreach (var change in decision.Turns)
        {
            if (tx.State.Find(change.Node) is { } node)
                ApplyStateChange(tx, node, change, now);
        }

        if (decision.IsMassSilence == wasMassSilence)
            return;
        tx.AddEvent(
            decision.IsMassSilence
                ? new ClusterEvent(
                    now,
                    EventType.ClusterMassSilence,
                    "More than half of the nodes became unreachable at once. This manager has probably lost its network connection, so it does not replace any tasks until a node responds. If a node is really gone, run 'gantry node declare-lost NODE'."
                )
                : new ClusterEvent(
                    now,
                    EventType.ClusterSilenceOver,
                    "Task replacement has resumed, after a pause because too many nodes were unreachable. Nodes that are still unreachable are now marked as down."
                )
        );
    }

    /// <summary>Flapping nodes that have now been stable for long enough.</summary>
    public static IEnumerable<Node> FindStabilizedNodes(Snapshot state, DateTimeOffset now) =>
        state.Nodes.Where(n => NodeLossTracker.HasSettled(n, now));

    private static void ApplyStateChange(Transaction tx, Node node, NodeStateChange change, DateTimeOffset now)
    {
        var next = node with
        {
            State = change.To,
            StateSince = node.State == change.To ? node.StateSince : now,
            Problem = node.EngineProblem,
            IsHeldBack = change.IsHeldBack,
        };
        switch (change)
        {
            case { IsHeldBack: true }:
                tx.Put(next with { Problem = "unreachable, like most other nodes: no tasks are replaced" });
                break;
            case { To: NodeState.Suspected, IsWorkerStopped: true }:
                tx.Put(next with { Problem = "its worker was stopped; its containers keep running" });
                tx.AddEvent(
                    CreateEvent(
                        EventType.NodeWorkerStopped,
                        $"The worker of node {node.Name} was stopped. Its containers keep running; other replicas take their new traffic until it is back."
                    )
                );
                break;
            case { To: NodeState.Suspected }:
                tx.Put(next with { Problem = "heartbeat missed: other replicas take the new traffic of its tasks" });
                tx.AddEvent(
                    CreateEvent(
                        EventType.NodeSuspected,
                        $"Node {node.Name} missed its heartbeats: other replicas take the new traffic of its tasks until it is reachable again."
                    )
                );
                break;
            case { To: NodeState.Down }:
                tx.Put(NodeLossTracker.MarkDown(next, now));
                tx.AddEvent(
                    CreateEvent(
                        EventType.NodeDown,
                        $"Node {node.Name} is unreachable and marked as down: its tasks are replaced on other nodes."
                    )
                );
                break;

            default:
                tx.Put(node.State == NodeState.Down ? NodeLossTracker.MarkReturned(next, now) : next);
                tx.AddEvent(
                    CreateEvent(
                        change.To == NodeState.Ready ? EventType.NodeReady : EventType.NodeEngineDown,
                        $"Node {node.Name} is reachable again."
                    )
                );
                break;
        }

        ClusterEvent CreateEvent(string type, string text) => new(now, type, text) { NodeId = node.Id };
    }
}

/// <summary>A node's new state.</summary>
/// <param name="IsHeldBack">Most other nodes are silent too, so the node is not marked as down.</param>
internal sealed record NodeStateChange(NodeId Node, NodeState To, bool IsHeldBack = false)
{
    /// <summary>The node sends no heartbeats because its worker shut down gracefully.</summary>
    public bool IsWorkerStopped { get; init; }
}
