using Gantry.Manager.State;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>
/// The routing tables for DNS names, published ports, ingress and nodes, for one snapshot. Pure. Whatever is unchanged
/// since the previous one is the same object.
/// </summary>
internal sealed class ServiceRoutingTables
{
    private readonly ServiceEndpoints _endpoints;

    private ServiceRoutingTables(Snapshot state, ServiceRoutingTables? before)
    {
        Names = NetworkServiceAddresses.Build(state, before?.Names);
        _endpoints = ServiceEndpoints.Build(state, Names.Nodes, before?._endpoints);
        Ports = PublishedPortRoutes.Build(state, _endpoints, before?.Ports);
        Ingress = NodeIngressConfigs.Build(state, _endpoints, before?.Ingress);
        Mesh = MeshNodes.Build(state, before?.Mesh);
    }

    public NetworkServiceAddresses Names { get; }

    public PublishedPortRoutes Ports { get; }

    public NodeIngressConfigs Ingress { get; }

    public MeshNodes Mesh { get; }

    public static ServiceRoutingTables Build(Snapshot state, ServiceRoutingTables? before) => new(state, before);
}
