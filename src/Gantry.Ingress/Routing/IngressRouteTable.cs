using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>
/// Finds the route of a request: an exact host before a wildcard before a route for every host, and among those of one host
/// the longest path. Immutable.
/// </summary>
internal sealed class IngressRouteTable
{
    public static readonly IngressRouteTable Empty = new([]);

    private const string Wildcard = "*.";

    private readonly Dictionary<string, PathPrefixRoute[]> _exact;
    private readonly Dictionary<string, PathPrefixRoute[]> _wildcards;
    private readonly PathPrefixRoute[] _everyHost;

    /// <param name="routes">If two of them are for the same host and path, the first one counts.</param>
    public IngressRouteTable(IReadOnlyList<ServiceRoute> routes)
    {
        var byHost = routes
            .SelectMany(r => r.Rule.Hosts.DefaultIfEmpty(""), (route, host) => (host, route))
            .GroupBy(r => r.host, r => r.route, StringComparer.Ordinal)
            .ToDictionary(g => g.Key, g => EntriesOf(g), StringComparer.Ordinal);
        _everyHost = byHost.GetValueOrDefault("") ?? [];
        _exact = byHost.Where(h => h.Key.Length > 0 && !h.Key.StartsWith(Wildcard, StringComparison.Ordinal)).ToDictionary(StringComparer.Ordinal);
        _wildcards = byHost.Where(h => h.Key.StartsWith(Wildcard, StringComparison.Ordinal)).ToDictionary(h => h.Key[Wildcard.Length..], h => h.Value, StringComparer.Ordinal);
    }

    /// <param name="host">As sent by the client, without port.</param>
    /// <returns>Null if no service answers there.</returns>
    public ServiceRoute? Find(string host, string path)
    {
        var name = IngressHostNameNormalizer.Normalize(host);
        if (_exact.TryGetValue(name, out var entries) && Find(entries, path) is { } exact)
            return exact;
        var dot = name.IndexOf('.', StringComparison.Ordinal);
        if (dot > 0 && _wildcards.Count > 0 && _wildcards.TryGetValue(name[(dot + 1)..], out entries) && Find(entries, path) is { } wild)
            return wild;
        return Find(_everyHost, path);
    }

    private static ServiceRoute? Find(PathPrefixRoute[] entries, string path)
    {
        foreach (var entry in entries)
        {
            if (entry.Holds(path))
                return entry.Route;
        }

        return null;
    }

    private static PathPrefixRoute[] EntriesOf(IEnumerable<ServiceRoute> routes) =>
    [
        .. from route in routes
           from path in route.Rule.Paths.DefaultIfEmpty("/")
           let prefix = IngressRoute.ToPrefix(path)
           orderby prefix.Length descending
           select new PathPrefixRoute(prefix, IsOpenEnded: path == $"{prefix}*", route with { Prefix = prefix }),
    ];

    /// <param name="Prefix">Without a slash at the end: empty for every path.</param>
    /// <param name="IsOpenEnded">The prefix may end within a segment.</param>
    private sealed record PathPrefixRoute(string Prefix, bool IsOpenEnded, ServiceRoute Route)
    {
        public bool Holds(string path) =>
            path.StartsWith(Prefix, StringComparison.Ordinal) && (IsOpenEnded || path.Length == Prefix.Length || path[Prefix.Length] == '/');
    }
}

/// <summary>A route with the tasks that answer it.</summary>
internal sealed record ServiceRoute(IngressRoute Rule, Upstream Upstream, RouteAccessCheck Gate)
{
    /// <summary>The part of the path that matched, without a slash at the end.</summary>
    public string Prefix { get; init; } = "";

    /// <summary>The tasks that <see cref="IngressRoute.ForwardAuth"/> asks; null if it names no service.</summary>
    public Upstream? AuthUpstream { get; init; }
}

/// <summary>
/// Turns each new configuration into a table, and keeps what lives longer than one: connections to tasks, their health, and how many requests
/// a client has left. For one caller at a time.
/// </summary>
/// <param name="drain">How long requests to a destination that left the configuration may go on.</param>
internal sealed class IngressRouteTableBuilder(TimeSpan drain, TimeProvider time) : IDisposable
{
    private Dictionary<(string Address, int Port), Destination> _destinations = [];
    private Dictionary<string, RouteAccessCheck> _gates = [];
    private Dictionary<(Destination, HealthCheckRequest), DestinationHealthCheck> _checks = [];

    public IngressRouteTable Build(IngressConfig config)
    {
        var (destinations, gates, checks) = (_destinations, _gates, _checks);
        (_destinations, _gates, _checks) = ([], [], []);
        var passwords = config.Passwords.Where(p => p.Text is not null).ToDictionary(p => p.Secret, p => new HtpasswdFile(p.Text!), StringComparer.Ordinal);
        var table = new IngressRouteTable([.. config.Services.SelectMany(RoutesOf)]);
        foreach (var (_, gone) in destinations.Where(d => !_destinations.ContainsKey(d.Key)))
            gone.Retire(drain);
        foreach (var gone in gates.Where(g => !_gates.ContainsKey(g.Key)).Select(g => g.Value).Concat<IDisposable>(checks.Values.Except(_checks.Values)))
            gone.Dispose();
        return table;

        IEnumerable<ServiceRoute> RoutesOf(IngressBackendService service) =>
            from route in service.Routes
            let tasks = service.Backends.Select(address => Of(address, service.PortOf(address, route))).ToList()
            select new ServiceRoute(route, new Upstream(service.FullName, tasks) { Policy = route.Policy, IsPaused = service.IsPaused, Checks = ChecksOf(route, tasks, checks) }, GateOf(service, route))
            {
                AuthUpstream = FindAuthUpstream(config, service, route, Of),
            };

        Destination Of(string address, int port)
        {
            if (!_destinations.TryGetValue((address, port), out var destination))
                _destinations[(address, port)] = destination = destinations.GetValueOrDefault((address, port)) ?? new Destination(address, port, time);
            return destination;
        }

        RouteAccessCheck GateOf(IngressBackendService service, IngressRoute route)
        {
            var key = $"{service.FullName} {string.Join(' ', route.Claims)}";
            var passwordFile = route.BasicAuth is { } secret ? passwords.GetValueOrDefault(secret) : null;
            return _gates[key] = gates.GetValueOrDefault(key) is { } known && known.IsFor(route, passwordFile) ? known : new RouteAccessCheck(route, passwordFile);
        }
    }

    public void Dispose()
    {
        foreach (var check in _checks.Values)
            check.Dispose();
        foreach (var destination in _destinations.Values)
            destination.Dispose();
        foreach (var gate in _gates.Values)
            gate.Dispose();
    }

    private static Upstream? FindAuthUpstream(
        IngressConfig config, IngressBackendService service, IngressRoute route, Func<string, int, Destination> getDestination)
    {
        if (route.ForwardAuth is not { } policy || policy.GetServiceName() is not { } name)
            return null;
        var addresses = config.Services.Where(other => other.FullName == service.AuthServices?.GetValueOrDefault(name)).SelectMany(other => other.Backends);
        return new Upstream(name, [.. addresses.Select(address => getDestination(address, new Uri(policy.Address).Port))]);
    }

    private List<DestinationHealthCheck>? ChecksOf(IngressRoute route, List<Destination> tasks, Dictionary<(Destination, HealthCheckRequest), DestinationHealthCheck> before)
    {
        if (route.Health is null)
            return null;
        var request = new HealthCheckRequest(route.Health, route.Hosts.FirstOrDefault(h => !IngressHostNameNormalizer.IsWildcard(h)), route.IsH2c);
        return [.. tasks.Select(task => _checks[(task, request)] = _checks.GetValueOrDefault((task, request)) ?? before.GetValueOrDefault((task, request)) ?? new DestinationHealthCheck(task, request, time))];
    }
}
