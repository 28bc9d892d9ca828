using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Orchestration.Planning.Conditions;
using Gantry.Orchestration.Usage;
using Gantry.Store;

namespace Gantry.Manager.Features.Cluster.Nodes;

/// <summary>Converts a node to its API representation. Pure.</summary>
internal static class NodeItemMapper
{
    /// <param name="current">The node of this server; null when it has no worker.</param>
    /// <param name="usages">The last reported resource usage of the nodes.</param>
    public static NodeItem ToItem(Snapshot state, Node node, NodeId? current, NodeResourceUsageCache usages)
    {
        var conditions = NodeConditions.Derive(state, node);
        return new(
            node.Id,
            node.Name,
            NodeConditions.AccountForRestore(state, node).State,
            node.Availability,
            node.Address,
            node.IsManager,
            node.Id == current,
            node.Facts,
            usages.GetUsage(node),
            state.GetReservedResources(node.Id),
            state.CountReservingTasks(node.Id),
            conditions.FirstOrDefault()?.Message ?? node.Problem,
            node.Labels,
            node.CreatedAt
        )
        {
            IngressProblem = node.FindProblem(NodeProblemType.IngressBlocked)?.Message,
            CpuLastHour = usages.History.GetCpuLastHour(node.Id),
            Version = node.Version,
            GpuSharing = node.GpuSharing,
            Conditions = conditions,
        };
    }
}
