using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Orchestration.Queries;
using Gantry.Store;

namespace Gantry.Orchestration.Endpoints;

/// <summary>The ingress configuration of each node, for one snapshot. Pure.</summary>
internal sealed record NodeIngressConfigs
{
    /// <summary>A node with this label set to <c>false</c> runs no ingress.</summary>
    public const string NodeLabel = "gantry.ingress";

    public static readonly NodeIngressConfigs None = new();

    /// <summary>A change token that stays the same object until any node's ingress configuration changes.</summary>
    public object Mark { get; private init; } = new();

    private StackItems<Service> Routed { get; init; } = StackItems<Service>.None;

    /// <summary><see cref="Routed"/>, and the services that their routes ask for authentication.</summary>
    private IReadOnlyList<Service> Services { get; init; } = [];

    private OrderedDictionary<ServiceId, RoutesByNode<IngressBackendService>> Backends { get; init; } = [];

    /// <summary>The configuration without its services, which is the same on all nodes.</summary>
    private IngressConfig Shared { get; init; } = IngressConfig.None;

    private IReadOnlyList<NodeId> NodesWithout { get; init; } = [];

    /// <summary>Returns a node's ingress configuration, with every backend that the node can reach.</summary>
    public IngressConfig GetForNode(NodeId node)
    {
        if (!IsOn(node))
            return IngressConfig.None;
        return Shared with { Services = [.. Backends.Values.SelectMany(backends => backends.GetForNode(node))] };
    }

    /// <summary>Whether the node's ingress needs this version: other nodes get neither passwords nor keys.</summary>
    public bool Needs(NodeId node, SecretKind kind, string name, int version)
    {
        if (!IsOn(node))
            return false;
        if (kind == SecretKind.Certificate)
            return Shared.Certificates.Any(certificate => certificate.Name == name && certificate.Version == version);
        return kind == SecretKind.Secret && Shared.Passwords.Any(p => p.Secret == name && p.Version == version);
    }

    /// <param name="tcpPorts">See <see cref="IngressConfig.PublishedPorts"/>.</param>
    public NodeIngressConfigs Update(SnapshotChanges changes, IReadOnlyList<IngressPortConflict> tcpPorts)
    {
        var routed = Routed.Update(changes, ListRoutedServices);
        var services =
            changes.Stacks.Count == 0 ? Services : AddAuthServices(changes.After, routed).ReuseIfEqual(Services);
        var next = this with
        {
            Routed = routed,
            Services = services,
            Backends = UpdateBackends(changes, services),
            Shared = UpdateShared(changes, services) with { PublishedPorts = services.Count == 0 ? [] : tcpPorts },
            NodesWithout = UpdateNodesWithout(changes),
        };
        var isSame = next.Backends == Backends && next.Shared == Shared && next.NodesWithout == NodesWithout;
        return isSame ? next : next with { Mark = new object() };
    }

    private static IEnumerable<Service> ListRoutedServices(Snapshot state, string stack) =>
        state.GetServices(stack).Where(service => !service.IsWithdrawn() && service.GetRoutesInUse().Count > 0);

    private static List<Service> AddAuthServices(Snapshot state, StackItems<Service> routed)
    {
        var authServices = routed
            .All.Where(HasForwardAuth)
            .SelectMany(service => AuthServiceResolver.Resolve(state.Services, service))
            .Select(auth => auth.Service);
        return
        [
            .. routed
                .All.UnionBy(authServices, service => service.Id)
                .OrderBy(service => service.FullName, StringComparer.Ordinal),
        ];
    }

    private static bool HasForwardAuth(Service service) =>
        service.GetRoutesInUse().Any(route => route.ForwardAuth is not null);

    // These read other services: a route may move between two, and a name may come to mean another one.
    private static bool DependsOnOthers(Service service) => service.RouteChange is not null || HasForwardAuth(service);

    private static RoutesByNode<IngressBackendService> BuildBackends(
        Snapshot state,
        Service service,
        RoutesByNode<IngressBackendService>? before
    )
    {
        var endpoints = ServiceEndpoints.Find(state, service);
        var routes = ServedRouteSelector.SelectRoutes(state, service);
        var updated = ListUpdatedRoutes(state, service, routes, endpoints);
        var withoutBackends = new IngressBackendService(service.Stack, service.Name, routes, Backends: [])
        {
            IsPaused = service.IsIngressPaused,
            ExpectsTask = ExpectedTaskRules.ExpectsTask(state, service),
            EarlierPorts = FindChanges(updated, route => route.Port),
            EarlierProtocols = FindChanges(updated, route => route.GetProtocol()),
            AuthServices = FindAuthServices(state, service),
        };
        return RoutesByNode<IngressBackendService>.Build(
            endpoints,
            node => [AddBackends(withoutBackends, endpoints, node)],
            before
        );
    }

    private static IngressBackendService AddBackends(
        IngressBackendService service,
        List<ServiceEndpoint> endpoints,
        NodeId? node
    )
    {
        var addresses = endpoints
            .Where(endpoint => endpoint.IsReachableFrom(node))
            .Select(endpoint => endpoint.Address)
            .ToList();
        return endpoints is [{ IsFallback: true }, ..]
            ? service with
            {
                Fallbacks = addresses,
            }
            : service with
            {
                Backends = addresses,
            };
    }

    /// <summary>Returns the routes for which a task needs another version than the service has.</summary>
    private static List<UpdatedRoute> ListUpdatedRoutes(
        Snapshot state,
        Service service,
        IReadOnlyList<IngressRoute> routes,
        List<ServiceEndpoint> endpoints
    )
    {
        List<UpdatedRoute> updated = [];
        foreach (var endpoint in endpoints)
        {
            foreach (var route in routes)
            {
                var earlier = ServedRouteSelector.SelectVersion(state, service, endpoint, route);
                if (!ReferenceEquals(earlier, route))
                    updated.Add(
                        new UpdatedRoute(IngressBackendService.FormatKey(endpoint.Address, route), earlier, route)
                    );
            }
        }

        return updated;
    }

    /// <returns>The earlier values that differ from the current ones; null if there are none.</returns>
    private static Dictionary<string, T>? FindChanges<T>(List<UpdatedRoute> routes, Func<IngressRoute, T> read)
    {
        Dictionary<string, T>? changes = null;
        foreach (var route in routes.Where(route => !Equals(read(route.Earlier), read(route.Current))))
            (changes ??= [])[route.Key] = read(route.Earlier);
        return changes;
    }

    private static Dictionary<string, string>? FindAuthServices(Snapshot state, Service service) =>
        HasForwardAuth(service)
            ? AuthServiceResolver
                .Resolve(state.Services, service)
                .ToDictionary(auth => auth.Name, auth => auth.Service.FullName)
            : null;

    private static List<IngressCertificate> ListCertificates(Snapshot state, List<IngressRoute> routes)
    {
        var hostsByCertificate = routes
            .SelectMany(GeneratedIngressCertificateNames.GetCandidates)
            .GroupBy(candidates => SelectCertificate(state, candidates.Names), candidates => candidates.Host);
        List<IngressCertificate> certificates = [];
        foreach (var hosts in hostsByCertificate)
        {
            if (hosts.Key is not { } stored)
                continue;
            certificates.Add(
                new IngressCertificate(stored.Name, stored.Version, [.. hosts.Distinct().Order(StringComparer.Ordinal)])
                {
                    Fingerprint = StableHash.ComputeSha256Hex(stored.Chain),
                }
            );
        }

        return [.. certificates.OrderBy(certificate => certificate.Name, StringComparer.Ordinal)];
    }

    // One that browsers trust comes first, then the one that lasts longest.
    private static StoredIngressCertificate? SelectCertificate(Snapshot state, IEnumerable<string> names) =>
        names
            .Select(state.FindCertificate)
            .OfType<StoredIngressCertificate>()
            .Where(certificate => certificate.Version > 0)
            .MaxBy(c =>
                (c.Source != IngressCertificateSource.Internal, !AcmeDirectories.IsStaging(c.Directory), c.ValidUntil)
            );

    private static List<IngressBasicAuthSecret> ListPasswords(Snapshot state, List<IngressRoute> routes) =>
        [
            .. routes
                .Select(route => route.BasicAuth)
                .OfType<string>()
                .Distinct()
                .Order(StringComparer.Ordinal)
                .Select(name => state.FindSecret(SecretKind.Secret, name))
                .OfType<StoredSecretVersion>()
                .Select(secret => new IngressBasicAuthSecret(secret.Name, secret.Version)
                {
                    Fingerprint = secret.Fingerprint,
                }),
        ];

    private bool IsOn(NodeId node) => Services.Count > 0 && !NodesWithout.Contains(node);

    private OrderedDictionary<ServiceId, RoutesByNode<IngressBackendService>> UpdateBackends(
        SnapshotChanges changes,
        IReadOnlyList<Service> services
    )
    {
        if (services == Services && !changes.Services.Any(Backends.ContainsKey))
            return Backends;

        OrderedDictionary<ServiceId, RoutesByNode<IngressBackendService>> backends = [];
        foreach (var service in services)
        {
            var before = Backends.GetValueOrDefault(service.Id);
            var mayHaveChanged = changes.Services.Contains(service.Id) || DependsOnOthers(service);
            backends[service.Id] =
                before is null || mayHaveChanged ? BuildBackends(changes.After, service, before) : before;
        }

        return backends.SequenceEqual(Backends) ? Backends : backends;
    }

    private IngressConfig UpdateShared(SnapshotChanges changes, IReadOnlyList<Service> services)
    {
        if (services.Count == 0)
            return IngressConfig.None;
        var hasSameKeys =
            !changes.Includes(tables => tables.GetNameTable<StoredIngressCertificate>())
            && !changes.Includes(tables => tables.Secrets);
        if (services == Services && hasSameKeys)
            return Shared;

        var state = changes.After;
        var routes = services.SelectMany(service => service.GetRoutesInUse()).ToList();
        var challenges = state.Certificates.SelectMany(certificate => certificate.Challenges).ToList();
        return IngressConfig.None with
        {
            Certificates = ListCertificates(state, routes).ReuseEqualItems(Shared.Certificates),
            Passwords = ListPasswords(state, routes).ReuseIfEqual(Shared.Passwords),
            Challenges = challenges.ReuseIfEqual(Shared.Challenges),
        };
    }

    private IReadOnlyList<NodeId> UpdateNodesWithout(SnapshotChanges changes)
    {
        if (!changes.Includes(tables => tables.Nodes))
            return NodesWithout;
        var nodes = changes.After.Nodes.Where(node => node.Labels.GetValueOrDefault(NodeLabel) == "false");
        return nodes.Select(node => node.Id).ToList().ReuseIfEqual(NodesWithout);
    }

    /// <param name="Key">See <see cref="IngressBackendService.FormatKey"/>.</param>
    private sealed record UpdatedRoute(string Key, IngressRoute Earlier, IngressRoute Current);
}
