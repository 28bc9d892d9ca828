using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;

namespace Gantry.Manager.Features.Nodes;

/// <summary>Converts a node to its API representation. Pure.</summary>
internal static class NodeItemMapper
{
    /// <param name="current">The node of this server; null when it has no worker.</param>
    /// <param name="usages">The last reported resource usage of the nodes.</param>
    public static NodeItem Of(Snapshot state, Node node, NodeId? current, NodeResourceUsageCache usages) => new(
        node.Id,
        node.Name,
        node.State,
        node.Availability,
        node.Address,
        node.IsManager,
        node.Id == current,
        node.Facts,
        usages.Of(node),
        state.HeldOn(node.Id),
        state.HoldingOn(node.Id),
        NodeDiskPressureDetector.ProblemOf(node),
        node.Labels,
        node.CreatedAt)
    {
        IngressProblem = node.IngressProblem,
        CpuLastHour = usages.History.CpuLastHour(node.Id),
    };
}
