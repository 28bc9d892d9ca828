using Gantry.Manager.Changes;
using Gantry.Manager.Transport;
using Gantry.Model.Events;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>
/// Marks an unresponsive node as down at once because a user knows that it is gone, even while failure detection is
/// held back because most nodes are silent.
/// </summary>
internal sealed class DeclareNodeLostOperation(StateStore store, TimeProvider time)
{
    public ValueTask<Node> RunAsync(
        NodeId id,
        NodeEtagPrecondition condition,
        RequestContext call,
        CancellationToken ct
    ) => store.UpdateAsync(tx => Apply(tx, id, condition, call.Actor, time.GetUtcNow()), call.IsDryRun, ct);

    internal static Node Apply(
        Transaction tx,
        NodeId id,
        NodeEtagPrecondition condition,
        Actor actor,
        DateTimeOffset now
    )
    {
        if (tx.State.Find(id) is not { } node)
            throw ApiProblemFactory.CreateNotFound($"Node '{id}' no longer exists. List nodes with 'gantry node ls'.");
        if (condition.Check(node) is { } conflict)
            throw ApiProblemFactory.CreatePreconditionFailed(conflict);
        if (node.State == NodeState.Down)
            return node;
        if (node.State == NodeState.Unknown)
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} has never connected, so it has no tasks to replace. Remove it with 'gantry node rm {node.Name}'."
            );
        if (node.State != NodeState.Suspected)
        {
            var timeout = tx.State.Settings.Liveness.SuspectAfter.TotalSeconds;
            throw ApiProblemFactory.CreateRefused(
                $"Node {node.Name} has responded within the last {timeout:0.#} s, so it cannot be declared lost. To move its tasks to other nodes, drain it: gantry node drain {node.Name}"
            );
        }

        var lost = NodeLossTracker.MarkDown(node, now);
        tx.Put(lost);
        tx.AddEvent(
            actor.CreateEvent(
                now,
                EventType.NodeDown,
                $"{actor} declared node {node.Name} lost: its tasks are replaced on other nodes."
            ) with
            {
                NodeId = id,
            }
        );
        return lost;
    }
}
