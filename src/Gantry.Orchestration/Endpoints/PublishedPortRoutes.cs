using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Orchestration.Endpoints;

/// <summary>Maps published ports to the containers that serve them, for one snapshot. Pure.</summary>
internal sealed record PublishedPortRoutes
{
    public static readonly PublishedPortRoutes None = new();

    /// <summary>A change token that stays the same object until any node's routes change.</summary>
    public object Mark => Routes;

    /// <summary>The TCP ports that services publish, on any node. The same object as before if unchanged.</summary>
    public IReadOnlyList<IngressPortConflict> TcpPorts { get; private init; } = [];

    private StackItems<Service> Publishers { get; init; } = StackItems<Service>.None;

    private OrderedDictionary<ServiceId, RoutesByNode<AssignedPortRoute>> Routes { get; init; } = [];

    /// <summary>
    /// The containers of the node itself, and those of others that have an address of their own in the cluster.
    /// </summary>
    public IReadOnlyList<AssignedPortRoute> GetForNode(NodeId node) =>
        [.. Routes.Values.SelectMany(routes => routes.GetForNode(node))];

    public PublishedPortRoutes Update(SnapshotChanges changes)
    {
        var publishers = Publishers.Update(changes, ListPublishers);
        if (publishers == Publishers && !changes.Services.Any(Routes.ContainsKey))
            return this;

        var taken = publishers.All.SelectMany(ListAllPorts).Select(port => (port.Published, port.Protocol)).ToHashSet();
        OrderedDictionary<ServiceId, RoutesByNode<AssignedPortRoute>> routes = [];
        foreach (var service in publishers.All)
        {
            var before = Routes.GetValueOrDefault(service.Id);
            var mayHaveChanged = changes.Services.Contains(service.Id) || IsUpdating(service);
            routes[service.Id] =
                before is null || mayHaveChanged ? BuildRoutes(changes.After, service, taken, before) : before;
        }

        return new PublishedPortRoutes
        {
            Publishers = publishers,
            Routes = routes.SequenceEqual(Routes) ? Routes : routes,
            TcpPorts = publishers == Publishers ? TcpPorts : ListTcpPorts(publishers).ReuseIfEqual(TcpPorts),
        };
    }

    private static IEnumerable<Service> ListPublishers(Snapshot state, string stack) =>
        state
            .GetServices(stack)
            .Where(service => service is { IsRemoved: false, IsStopped: false })
            .Where(service => ListAllPorts(service).Any() || MayHaveEarlierPorts(state, service));

    private static IEnumerable<PublishedPort> ListAllPorts(Service service) =>
        service.PublishedPorts.Concat(service.FileSpec.Container.HostPorts);

    private static bool IsUpdating(Service service) => service.Rollout is not null || service.IsHalted;

    private static bool MayHaveEarlierPorts(Snapshot state, Service service) =>
        IsUpdating(service) && state.GetRevisions(service.Id).Any(revision => revision.FileSpec?.Ports.Count > 0);

    private static List<IngressPortConflict> ListTcpPorts(StackItems<Service> publishers)
    {
        List<IngressPortConflict> ports = [];
        foreach (var service in publishers.All)
        {
            foreach (var port in ListAllPorts(service).Where(port => port is { Protocol: "tcp", Published: > 0 }))
                ports.Add(new IngressPortConflict(port.Published, service.FullName));
        }

        return [.. ports.OrderBy(port => port.Port).ThenBy(port => port.Service, StringComparer.Ordinal)];
    }

    private static RoutesByNode<AssignedPortRoute> BuildRoutes(
        Snapshot state,
        Service service,
        HashSet<(int, string)> taken,
        RoutesByNode<AssignedPortRoute>? before
    )
    {
        var ports = service
            .PublishedPorts.OrderBy(port => (port.Target, port.Published))
            .Select(port => new ServicePort(service, port))
            .Concat(TakeEarlierPorts(state, service, taken))
            .ToList();
        var endpoints = ServiceEndpoints.Find(state, service);
        return RoutesByNode<AssignedPortRoute>.Build(
            endpoints,
            node => [.. ports.Select(port => CreateRoute(state, port, endpoints, node)).OfType<AssignedPortRoute>()],
            before
        );
    }

    // A port that an update gives up stays with the old tasks, since the update may fail; unless somebody needs it now.
    private static IEnumerable<ServicePort> TakeEarlierPorts(
        Snapshot state,
        Service service,
        HashSet<(int, string)> taken
    )
    {
        if (!IsUpdating(service))
            yield break;

        var oldTasks = state.GetTasks(service.Id).Where(task => task.IsLive && task.Revision != service.Revision);
        foreach (var revision in oldTasks.Select(task => task.Revision).Distinct().Order())
        {
            foreach (var port in state.FindRevision(service.Id, revision)?.FileSpec?.Ports ?? [])
            {
                if (port.Published != 0 && taken.Add((port.Published, port.Protocol)))
                    yield return new ServicePort(service, port, revision);
            }
        }
    }

    /// <returns>Null for the port of an earlier revision that has no container left.</returns>
    private static AssignedPortRoute? CreateRoute(
        Snapshot state,
        ServicePort port,
        List<ServiceEndpoint> endpoints,
        NodeId? node
    )
    {
        var backends = SelectEndpoints(state, port, endpoints, node)
            .ConvertAll(endpoint => new PortRouteBackend(
                endpoint.Address,
                GetTargetPort(state, port, endpoint),
                endpoint.Node != node
            ));
        if (backends.Count == 0 && port.OnlyRevision is not null)
            return null;

        var route = new AssignedPortRoute(
            port.Service.Stack,
            port.Service.Name,
            port.Port.Published,
            port.Port.Protocol,
            port.Port.HostIp,
            backends
        );
        return endpoints is [{ IsFallback: true }, ..] ? route with { Backends = [], Fallbacks = backends } : route;
    }

    // The kernel cannot try another container when one refuses a connection, as the ingress does.
    private static List<ServiceEndpoint> SelectEndpoints(
        Snapshot state,
        ServicePort port,
        List<ServiceEndpoint> endpoints,
        NodeId? node
    )
    {
        var reachable = endpoints.FindAll(e =>
            e.IsReachableFrom(node) && (port.OnlyRevision ?? e.Revision) == e.Revision
        );
        var listening = reachable.FindAll(endpoint => !IsClosed(state, port, endpoint));
        return listening.Count > 0 ? listening : reachable;
    }

    private static bool IsClosed(Snapshot state, ServicePort port, ServiceEndpoint endpoint)
    {
        var target = port.Port.Target;
        if (target == state.FindMainPort(port.Service))
            return endpoint.IsPortClosed;
        return endpoint.Ports?.IsListening(GetTargetPort(state, port, endpoint)) == false
            && state.ListSidecarPorts(port.Service).Contains(target);
    }

    private static int GetTargetPort(Snapshot state, ServicePort route, ServiceEndpoint endpoint)
    {
        var earlierPorts = endpoint.FindPreviousSpec(state, route.Service)?.Ports ?? [];
        var earlier = earlierPorts.FirstOrDefault(port =>
            port.Published == route.Port.Published
            && port.Protocol == route.Port.Protocol
            && port.HostIp == route.Port.HostIp
        );
        return (earlier ?? route.Port).Target;
    }

    /// <param name="OnlyRevision">The earlier revision that still has the port; null if the service has it.</param>
    private sealed record ServicePort(Service Service, PublishedPort Port, int? OnlyRevision = null);
}
