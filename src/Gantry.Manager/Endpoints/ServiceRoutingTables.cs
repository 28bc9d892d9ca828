using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Model.Wire;

namespace Gantry.Manager.Endpoints;

/// <summary>Where names, published ports, ingress and nodes lead, for one snapshot. Pure. Whatever is unchanged since the previous one is the same object.</summary>
internal sealed class ServiceRoutingTables
{
    private readonly ServiceEndpoints _endpoints;

    private ServiceRoutingTables(Snapshot state, ServiceRoutingTables? before)
    {
        Names = NetworkServiceAddresses.Of(state, before?.Names);
        _endpoints = ServiceEndpoints.Of(state, Names.Nodes, before?._endpoints);
        Ports = PublishedPortRoutes.Of(state, _endpoints, before?.Ports);
        Ingress = NodeIngressConfigs.Of(state, _endpoints, before?.Ingress);
        Mesh = MeshNodes.Of(state, before?.Mesh);
    }

    public NetworkServiceAddresses Names { get; }

    public PublishedPortRoutes Ports { get; }

    public NodeIngressConfigs Ingress { get; }

    public MeshNodes Mesh { get; }

    public static ServiceRoutingTables Of(Snapshot state, ServiceRoutingTables? before) => new(state, before);
}

/// <summary>Maps published ports to the containers that serve them, for one snapshot. Pure.</summary>
internal sealed class PublishedPortRoutes
{
    private readonly object _services;
    private readonly IReadOnlyList<(Service Service, PublishedPort Port)> _ports;
    private readonly List<IReadOnlyList<ServiceEndpoint>> _endpoints;

    private PublishedPortRoutes(Snapshot state, ServiceEndpoints endpoints, PublishedPortRoutes? before)
    {
        _services = state.Tables.Services;
        _ports = before is not null && ReferenceEquals(before._services, _services) ? before._ports :
        [
            .. from service in state.Services
               where !service.IsRemoved && !service.IsStopped
               from port in service.PublishedPorts
               orderby service.FullName, port.Target, port.Published
               select (service, port),
        ];
        _endpoints = [.. _ports.Select(p => endpoints.On(p.Service))];
        var isSame = before is not null && ReferenceEquals(before._ports, _ports) && before._endpoints.SequenceEqual(_endpoints, ReferenceEqualityComparer.Instance);
        Mark = isSame ? before!.Mark : new object();
    }

    /// <summary>The same object as long as no node's routes have changed.</summary>
    public object Mark { get; }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static PublishedPortRoutes Of(Snapshot state, ServiceEndpoints endpoints, PublishedPortRoutes? before = null) => new(state, endpoints, before);

    /// <summary>The containers of the node itself, and those of others that have an address of their own in the cluster.</summary>
    public IReadOnlyList<AssignedPortRoute> For(NodeId node) =>
    [
        .. _ports.Zip(_endpoints, (p, endpoints) => new AssignedPortRoute(
            p.Service.Stack, p.Service.Name, p.Port.Published, p.Port.Protocol, p.Port.HostIp,
            [.. endpoints.Where(e => e.IsFor(node)).Select(e => new PortRouteBackend(e.Address, p.Port.Target, e.Node != node))])),
    ];
}
