using Gantry.Model.Ids;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>
/// The routing tables for DNS names, published ports, ingress and nodes, for one snapshot. Pure. Whatever is unchanged
/// since the previous one is the same object.
/// </summary>
internal sealed class ServiceRoutingTables
{
    private readonly IReadOnlyDictionary<NodeId, PublishedNode> _nodes;

    private ServiceRoutingTables(SnapshotChanges changes, ServiceRoutingTables? before)
    {
        _nodes = DnsPublishedNodes.Build(changes, before?._nodes);
        if (_nodes != before?._nodes || changes.Includes(tables => tables.Settings))
            changes = changes.WithAllStacks();

        Changes = changes;
        Names = (before?.Names ?? NetworkServiceAddresses.None).Update(changes, _nodes);
        Ports = (before?.Ports ?? PublishedPortRoutes.None).Update(changes);
        Ingress = (before?.Ingress ?? NodeIngressConfigs.None).Update(changes, Ports.TcpPorts);
        Mesh = MeshNodes.Build(changes, before?.Mesh);
    }

    /// <summary>What was derived again. A node that falls silent or returns, and a changed setting, affect all stacks.</summary>
    public SnapshotChanges Changes { get; }

    public NetworkServiceAddresses Names { get; }

    public PublishedPortRoutes Ports { get; }

    public NodeIngressConfigs Ingress { get; }

    public MeshNodes Mesh { get; }

    /// <param name="before">The tables of an earlier snapshot. Null is slower, but gives the same result.</param>
    public static ServiceRoutingTables Build(Snapshot state, ServiceRoutingTables? before = null) =>
        new(SnapshotChanges.Find(before?.Changes.After ?? Snapshot.Empty, state), before);
}
