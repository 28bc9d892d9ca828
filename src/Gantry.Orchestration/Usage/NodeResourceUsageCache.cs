using System.Collections.Concurrent;
using Gantry.Model.Ids;
using Gantry.Model.Nodes;
using Gantry.Wire;

namespace Gantry.Orchestration.Usage;

/// <summary>
/// The last reported resource usage of nodes and their tasks. Kept in memory only: it is reported every few seconds,
/// and until then a manager that has just started shows the values in the store.
/// </summary>
internal sealed class NodeResourceUsageCache
{
    private readonly ConcurrentDictionary<NodeId, NodeReport> _reports = new();

    public ResourceUsageSeriesStore History { get; } = new();

    public IngressTrafficTracker Ingress { get; } = new();

    public void Put(NodeReport report)
    {
        _reports[report.NodeId] = report;
        Ingress.Record(report.NodeId, report.Ingress);
    }

    /// <returns>Null if the node has not reported since this manager started.</returns>
    public NodeReport? FindReport(NodeId node) => _reports.GetValueOrDefault(node);

    /// <returns>The usage last reported by the node, or else the stored one.</returns>
    public NodeResourceUsage GetUsage(Node node) =>
        _reports.TryGetValue(node.Id, out var report) ? report.Usage : node.Usage;

    public IReadOnlyList<TaskCgroupUsage> GetTaskUsage(NodeId node) =>
        _reports.TryGetValue(node, out var report) ? report.Tasks : [];
}
