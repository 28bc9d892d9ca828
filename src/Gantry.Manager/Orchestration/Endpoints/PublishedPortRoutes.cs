using Gantry.Manager.State;
using Gantry.Model.Ids;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>Maps published ports to the containers that serve them, for one snapshot. Pure.</summary>
internal sealed class PublishedPortRoutes
{
    private readonly Snapshot _state;
    private readonly IReadOnlyList<ServicePort> _ports;
    private readonly List<IReadOnlyList<ServiceEndpoint>> _endpoints;

    private PublishedPortRoutes(Snapshot state, ServiceEndpoints endpoints, PublishedPortRoutes? before)
    {
        _state = state;
        _ports =
            before is not null && ReferenceEquals(before._state.Tables.Services, state.Tables.Services)
                ? before._ports
                : CollectPorts(state);
        _endpoints = [.. _ports.Select(p => endpoints.GetForService(p.Service))];
        var isSame =
            before is not null
            && ReferenceEquals(before._ports, _ports)
            && before._endpoints.SequenceEqual(_endpoints, ReferenceEqualityComparer.Instance);
        Mark = isSame ? before!.Mark : new object();
    }

    /// <summary>A change token that stays the same object until any node's routes change.</summary>
    public object Mark { get; }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static PublishedPortRoutes Build(
        Snapshot state,
        ServiceEndpoints endpoints,
        PublishedPortRoutes? before = null
    ) => new(state, endpoints, before);

    /// <summary>
    /// The containers of the node itself, and those of others that have an address of their own in the cluster.
    /// </summary>
    public IReadOnlyList<AssignedPortRoute> GetForNode(NodeId node) =>
        [
            .. from pair in _ports.Zip(_endpoints)
            let port = pair.First
            let backends = SelectEndpoints(port, pair.Second, node)
                .Select(e => new PortRouteBackend(e.Address, GetTargetPort(port, e), e.Node != node))
                .ToList()
            where backends.Count > 0 || port.OnlyRevision is null
            let isFallback = pair.Second is [{ IsFallback: true }, ..]
            select new AssignedPortRoute(
                port.Service.Stack,
                port.Service.Name,
                port.Port.Published,
                port.Port.Protocol,
                port.Port.HostIp,
                isFallback ? [] : backends
            )
            {
                Fallbacks = isFallback ? backends : null,
            },
        ];

    // The kernel cannot try another container when one refuses a connection, as the ingress does.
    private static List<ServiceEndpoint> SelectEndpoints(
        ServicePort port,
        IReadOnlyList<ServiceEndpoint> all,
        NodeId node
    )
    {
        var reachable = all.Where(e => e.IsReachableFrom(node) && (port.OnlyRevision ?? e.Revision) == e.Revision)
            .ToList();
        return
            port.Port.Target == port.Service.FileSpec.FindMainPort()
            && reachable.FindAll(e => !e.IsPortClosed) is [_, ..] listening
            ? listening
            : reachable;
    }

    private static List<ServicePort> CollectPorts(Snapshot state)
    {
        var services = state.Services.Where(s => !s.IsRemoved && !s.IsStopped).OrderBy(s => s.FullName).ToList();
        List<ServicePort> ports =
        [
            .. services.SelectMany(
                s => s.PublishedPorts.OrderBy(p => p.Target).ThenBy(p => p.Published),
                (s, port) => new ServicePort(s, port)
            ),
        ];

        // A port that an update gives up stays with the old tasks, since the update may fail; unless somebody needs it
        // now.
        var taken = ports
            .Select(p => p.Port)
            .Concat(services.SelectMany(s => s.FileSpec.Container.HostPorts))
            .Select(p => (p.Published, p.Protocol))
            .ToHashSet();
        return
        [
            .. ports,
            .. from service in services
            where service.Rollout is not null || service.IsHalted
            from revision in state
                .GetTasks(service.Id)
                .Where(t => t.IsLive && t.Revision != service.Revision)
                .Select(t => t.Revision)
                .Distinct()
                .Order()
            from port in state.FindRevision(service.Id, revision)?.FileSpec?.Ports ?? []
            where port.Published != 0 && taken.Add((port.Published, port.Protocol))
            select new ServicePort(service, port, revision),
        ];
    }

    private int GetTargetPort(ServicePort route, ServiceEndpoint endpoint) =>
        (
            endpoint
                .FindPreviousSpec(_state, route.Service)
                ?.Ports.FirstOrDefault(p =>
                    (p.Published, p.Protocol, p.HostIp)
                    == (route.Port.Published, route.Port.Protocol, route.Port.HostIp)
                )
            ?? route.Port
        ).Target;

    /// <param name="OnlyRevision">The earlier revision that still has the port; null if the service has it.</param>
    private sealed record ServicePort(Service Service, PublishedPort Port, int? OnlyRevision = null);
}
