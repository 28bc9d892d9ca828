using Gantry.Manager.State;
using Gantry.Model.Certificates;
using Gantry.Model.Ids;
using Gantry.Model.Ingress;
using Gantry.Model.Secrets;
using Gantry.Model.Services;
using Gantry.Wire;

namespace Gantry.Manager.Orchestration.Endpoints;

/// <summary>The ingress configuration of each node, for one snapshot. Pure.</summary>
internal sealed class NodeIngressConfigs
{
    /// <summary>A node with this label set to <c>false</c> runs no ingress.</summary>
    public const string NodeLabel = "gantry.ingress";

    private readonly Snapshot _state;
    private readonly TableVersions _read;
    private readonly IngressRouteInputs _input;
    private readonly List<IReadOnlyList<ServiceEndpoint>> _endpoints;

    private NodeIngressConfigs(
        Snapshot state,
        TableVersions read,
        ServiceEndpoints endpoints,
        NodeIngressConfigs? before
    )
    {
        (_state, _read) = (state, read);
        _input = before is not null && read == before._read ? before._input : CollectInputs(state, read, before);
        _endpoints = [.. _input.Services.Select(endpoints.GetForService)];
        var isUnchanged =
            before is not null
            && ReferenceEquals(before._input, _input)
            && before._endpoints.SequenceEqual(_endpoints, ReferenceEqualityComparer.Instance);
        Mark = isUnchanged ? before!.Mark : new object();
    }

    /// <summary>
    /// A change token that stays the same object until any node's ingress configuration changes. Nodes report their
    /// load every few seconds.
    /// </summary>
    public object Mark { get; }

    /// <param name="before">The result for an earlier snapshot: unchanged parts are reused.</param>
    public static NodeIngressConfigs Build(
        Snapshot state,
        ServiceEndpoints endpoints,
        NodeIngressConfigs? before = null
    )
    {
        var read = new TableVersions(
            state.Tables.Services,
            state.Tables.GetNameTable<StoredIngressCertificate>(),
            state.Tables.Secrets,
            state.Tables.Nodes
        );
        return new NodeIngressConfigs(state, read, endpoints, before);
    }

    /// <summary>Returns a node's ingress configuration, with every backend that the node can reach.</summary>
    public IngressConfig GetForNode(NodeId node) =>
        !IsOn(node)
            ? IngressConfig.None
            : _input.Shared with
            {
                Services = [.. _input.Services.Zip(_endpoints, (s, endpoints) => CreateService(s, endpoints, node))],
            };

    /// <summary>Whether the node's ingress needs this version: other nodes get neither passwords nor keys.</summary>
    public bool Needs(NodeId node, SecretKind kind, string name, int version) =>
        IsOn(node)
        && (
            kind == SecretKind.Certificate
                ? _input.Shared.Certificates.Any(c => c.Name == name && c.Version == version)
                : kind == SecretKind.Secret
                    && _input.Shared.Passwords.Any(p => p.Secret == name && p.Version == version)
        );

    private IngressBackendService CreateService(Service service, IReadOnlyList<ServiceEndpoint> endpoints, NodeId node)
    {
        var backends = endpoints.Where(e => e.IsReachableFrom(node)).Select(e => e.Address).ToList();
        var isFallback = endpoints is [{ IsFallback: true }, ..];
        var routes = ServedRouteSelector.SelectRoutes(service, _input.Services.Zip(_endpoints));
        var updated = ListUpdatedRoutes(service, routes, endpoints);
        return new(service.Stack, service.Name, routes, isFallback ? [] : backends)
        {
            Fallbacks = isFallback ? backends : null,
            IsPaused = service.IsIngressPaused,
            EarlierPorts = FindChanges(updated, route => route.Port),
            EarlierProtocols = FindChanges(updated, route => route.GetProtocol()),
            AuthServices = GetAuthServices(service),
        };
    }

    private static IngressRouteInputs CollectInputs(Snapshot state, TableVersions read, NodeIngressConfigs? before)
    {
        var isSame = before is not null && read with { Nodes = before._read.Nodes } == before._read;
        var services = isSame ? before!._input.Services : GetRoutedServices(state);
        var shared = isSame ? before!._input.Shared : BuildSharedConfig(state, services);
        var without = state
            .Nodes.Where(n => n.Labels.GetValueOrDefault(NodeLabel) == "false")
            .Select(n => n.Id)
            .ToHashSet();
        return before is not null && before._input.Equals(services, shared, without)
            ? before._input
            : new IngressRouteInputs(services, shared, without);
    }

    /// <summary>Returns the routes for which a task needs another version than the service has.</summary>
    private List<UpdatedRoute> ListUpdatedRoutes(
        Service service,
        IReadOnlyList<IngressRoute> routes,
        IReadOnlyList<ServiceEndpoint> endpoints
    ) =>
        [
            .. from endpoint in endpoints
            from route in routes
            let earlier = ServedRouteSelector.SelectVersion(_state, service, endpoint, route)
            where !ReferenceEquals(earlier, route)
            select new UpdatedRoute(IngressBackendService.FormatKey(endpoint.Address, route), earlier, route),
        ];

    /// <returns>The earlier values that differ from the current ones; null if there are none.</returns>
    private static Dictionary<string, T>? FindChanges<T>(List<UpdatedRoute> routes, Func<IngressRoute, T> read)
    {
        Dictionary<string, T>? changes = null;
        foreach (var route in routes.Where(route => !Equals(read(route.Earlier), read(route.Current))))
            (changes ??= [])[route.Key] = read(route.Earlier);
        return changes;
    }

    private static List<Service> GetRoutedServices(Snapshot state) =>
        [
            .. state
                .Services.Where(s => !s.IsRemoved && s.GetRoutesInUse().Count > 0)
                .SelectMany(s => AuthServiceResolver.Resolve(state.Services, s).Select(auth => auth.Service).Append(s))
                .DistinctBy(s => s.Id)
                .OrderBy(s => s.FullName, StringComparer.Ordinal),
        ];

    private Dictionary<string, string>? GetAuthServices(Service service) =>
        service.GetRoutesInUse().Any(route => route.ForwardAuth is not null)
            ? AuthServiceResolver
                .Resolve(_state.Services, service)
                .ToDictionary(auth => auth.Name, auth => auth.Service.FullName)
            : null;

    private bool IsOn(NodeId node) => _input.Services.Count > 0 && !_input.NodesWithout.Contains(node);

    private static IngressConfig BuildSharedConfig(Snapshot state, List<Service> services)
    {
        var routes = services.SelectMany(s => s.GetRoutesInUse()).ToList();
        return services.Count == 0
            ? IngressConfig.None
            : new IngressConfig([])
            {
                Certificates =
                [
                    .. from shown in routes.SelectMany(GeneratedIngressCertificateNames.GetCandidates)
                    let certificate = shown
                        .Names.Select(state.FindCertificate)
                        .Where(c => c?.Version > 0)
                        .MaxBy(c =>
                            (
                                c!.Source != IngressCertificateSource.Internal,
                                !AcmeDirectories.IsStaging(c.Directory),
                                c.ValidUntil
                            )
                        )
                    where certificate is not null
                    group shown.Host by certificate into hosts
                    orderby hosts.Key.Name
                    select new IngressCertificate(
                        hosts.Key.Name,
                        hosts.Key.Version,
                        [.. hosts.Distinct().Order(StringComparer.Ordinal)]
                    )
                    {
                        Fingerprint = StableHash.ComputeSha256Hex(hosts.Key.Chain),
                    },
                ],
                Passwords =
                [
                    .. routes
                        .Select(r => r.BasicAuth)
                        .OfType<string>()
                        .Distinct()
                        .Order(StringComparer.Ordinal)
                        .Select(s => state.FindSecret(SecretKind.Secret, s))
                        .OfType<StoredSecretVersion>()
                        .Select(s => new IngressBasicAuthSecret(s.Name, s.Version) { Fingerprint = s.Fingerprint }),
                ],
                Challenges = [.. state.Certificates.SelectMany(c => c.Challenges)],
                PublishedPorts = [.. GetPublishedTcpPorts(state)],
            };
    }

    /// <summary>The TCP ports that services publish, on any node.</summary>
    public static IEnumerable<IngressPortConflict> GetPublishedTcpPorts(Snapshot state) =>
        from service in state.Services
        where service is { IsRemoved: false, IsStopped: false }
        from port in service.PublishedPorts.Concat(service.Spec.Container.HostPorts)
        where port is { Protocol: "tcp", Published: > 0 }
        orderby port.Published, service.FullName
        select new IngressPortConflict(port.Published, service.FullName);

    /// <param name="Key">See <see cref="IngressBackendService.FormatKey"/>.</param>
    private sealed record UpdatedRoute(string Key, IngressRoute Earlier, IngressRoute Current);

    private sealed record TableVersions(object Services, object Certificates, object Secrets, object Nodes);

    private sealed record IngressRouteInputs(List<Service> Services, IngressConfig Shared, HashSet<NodeId> NodesWithout)
    {
        public bool Equals(List<Service> services, IngressConfig shared, HashSet<NodeId> without) =>
            services.SequenceEqual(Services)
            && without.SetEquals(NodesWithout)
            && (
                ReferenceEquals(shared, Shared)
                || JsonWithoutDefaults.Write(shared) == JsonWithoutDefaults.Write(Shared)
            );
    }
}
