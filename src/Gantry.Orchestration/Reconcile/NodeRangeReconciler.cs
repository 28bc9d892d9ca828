using Gantry.Model.Events;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Queries;

namespace Gantry.Orchestration.Reconcile;

/// <summary>
/// Gives a new address range to a node that shares its range with another. Version 1.0.0 gave the same one to workers
/// that joined at the same time. Idempotent.
/// </summary>
internal static class NodeRangeReconciler
{
    public static void Apply(ReconcileContext context)
    {
        var surplus = context
            .Tx.State.Nodes.GroupBy(node => node.Index)
            .SelectMany(nodes => nodes.OrderByDescending(node => node.IsManager).Skip(1));
        foreach (var node in surplus)
            AssignNewRange(context, node);
    }

    // The index changes last: if the transaction becomes full, the next one finds the same node.
    private static void AssignNewRange(ReconcileContext context, Node node)
    {
        var tx = context.Tx;
        foreach (var task in tx.State.GetTasksOnNode(node.Id).Where(task => task.IsLive).TakeWhile(_ => !tx.IsFull))
            context.Stop(task);
        var networks = tx.State.Networks.Where(network =>
            network.Spec.Subnet is null && network.Subnets.ContainsKey(node.Id)
        );
        foreach (var network in networks.TakeWhile(_ => !tx.IsFull))
            tx.Put(network with { Subnets = network.Subnets.Where(subnet => subnet.Key != node.Id).ToDictionary() });
        if (tx.IsFull)
            return;

        tx.Put(node with { Index = tx.State.FindFreeNodeIndex() });
        var message =
            $"Node {node.Name} had the same address range as another node. It gets a new one, and its tasks are replaced.";
        tx.AddEvent(new ClusterEvent(context.Now, EventType.NodeRangeChanged, message) { NodeId = node.Id });
    }
}
