using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Nodes;
using Gantry.Model.Wire;

namespace Gantry.Manager.State;

/// <summary>
/// The last reported resource usage of nodes and their tasks. Kept in memory only: it is reported every few seconds,
/// and until then a manager that has just started shows the values in the store.
/// </summary>
internal sealed class NodeResourceUsageCache
{
    private readonly ConcurrentDictionary<NodeId, NodeReport> _told = new();

    public ResourceUsageSeriesStore History { get; } = new();

    public void Put(NodeReport report) => _told[report.NodeId] = report;

    /// <returns>Null if the node has not reported since this manager started.</returns>
    public NodeReport? FindReport(NodeId node) => _told.GetValueOrDefault(node);

    /// <returns>The usage last reported by the node, or else the stored one.</returns>
    public NodeResourceUsage GetUsage(Node node) => _told.TryGetValue(node.Id, out var told) ? told.Usage : node.Usage;

    /// <summary>What the node's ingress has answered since it started.</summary>
    public IReadOnlyList<ServiceIngressTraffic> GetIngressTraffic(NodeId node) => _told.TryGetValue(node, out var told) ? told.Ingress : [];

    public IReadOnlyList<TaskCgroupUsage> GetTaskUsage(NodeId node) => _told.TryGetValue(node, out var told) ? told.Tasks : [];
}
