using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>
/// Builds a route table from each new configuration. Connections to tasks, health checks and rate limits are carried
/// over from the previous table. Not thread-safe.
/// </summary>
/// <param name="drain">How long requests to a destination that left the configuration may continue.</param>
internal sealed class IngressRouteTableBuilder(TimeSpan drain, TimeProvider time) : IDisposable
{
    private Dictionary<(string Address, int Port), Destination> _destinations = [];
    private Dictionary<string, RouteAccessCheck> _accessChecks = [];
    private Dictionary<(Destination, HealthCheckRequest), DestinationHealthCheck> _checks = [];

    public IngressRouteTable Build(IngressConfig config)
    {
        var (destinations, accessChecks, checks) = (_destinations, _accessChecks, _checks);
        (_destinations, _accessChecks, _checks) = ([], [], []);
        var passwords = config
            .Passwords.Where(p => p.Text is not null)
            .ToDictionary(p => p.Secret, p => new HtpasswdFile(p.Text!), StringComparer.Ordinal);
        var table = new IngressRouteTable([.. config.Services.SelectMany(BuildRoutes)]);
        foreach (var (_, gone) in destinations.Where(d => !_destinations.ContainsKey(d.Key)))
            gone.Retire(drain);
        foreach (
            var gone in accessChecks
                .Where(g => !_accessChecks.ContainsKey(g.Key))
                .Select(g => g.Value)
                .Concat<IDisposable>(checks.Values.Except(_checks.Values))
        )
            gone.Dispose();
        return table;

        IEnumerable<ServiceRoute> BuildRoutes(IngressBackendService service) =>
            from route in service.Routes
            let tasks = service
                .Backends.Select(address => GetOrAddDestination(address, service.GetPort(address, route)))
                .ToList()
            select new ServiceRoute(
                route,
                new Upstream(service.FullName, tasks)
                {
                    Policy = route.Policy,
                    IsPaused = service.IsPaused,
                    Checks = BuildHealthChecks(route, tasks, checks),
                },
                GetOrAddAccessCheck(service, route)
            )
            {
                AuthUpstream = FindAuthUpstream(config, service, route, GetOrAddDestination),
            };

        Destination GetOrAddDestination(string address, int port)
        {
            if (!_destinations.TryGetValue((address, port), out var destination))
                _destinations[(address, port)] = destination = destinations.GetValueOrDefault((address, port))
                    ?? new Destination(address, port, time);
            return destination;
        }

        RouteAccessCheck GetOrAddAccessCheck(IngressBackendService service, IngressRoute route)
        {
            var key = $"{service.FullName} {string.Join(' ', route.Claims)}";
            var passwordFile =
                route.BasicAuth is { } secret ? passwords.GetValueOrDefault(secret)
                : route.BasicAuthUsers is { } users ? new HtpasswdFile(string.Join('\n', users))
                : null;
            return _accessChecks[key] =
                accessChecks.GetValueOrDefault(key) is { } known && known.Matches(route, passwordFile)
                    ? known
                    : new RouteAccessCheck(route, passwordFile);
        }
    }

    /// <summary>Returns the counts of each destination of the last table.</summary>
    public List<BackendTraffic> ReadTraffic() =>
        [.. _destinations.Select(entry => entry.Value.Counters.Read(entry.Key.Address, entry.Key.Port))];

    public void Dispose()
    {
        foreach (var check in _checks.Values)
            check.Dispose();
        foreach (var destination in _destinations.Values)
            destination.Dispose();
        foreach (var accessCheck in _accessChecks.Values)
            accessCheck.Dispose();
    }

    private static Upstream? FindAuthUpstream(
        IngressConfig config,
        IngressBackendService service,
        IngressRoute route,
        Func<string, int, Destination> getDestination
    )
    {
        if (route.ForwardAuth is not { } policy || policy.GetServiceName() is not { } name)
            return null;
        var addresses = config
            .Services.Where(other => other.FullName == service.AuthServices?.GetValueOrDefault(name))
            .SelectMany(other => other.Backends);
        return new Upstream(
            name,
            [.. addresses.Select(address => getDestination(address, new Uri(policy.Address).Port))]
        );
    }

    private List<DestinationHealthCheck>? BuildHealthChecks(
        IngressRoute route,
        List<Destination> tasks,
        Dictionary<(Destination, HealthCheckRequest), DestinationHealthCheck> before
    )
    {
        if (route.Health is null)
            return null;
        var request = new HealthCheckRequest(
            route.Health,
            route.Hosts.FirstOrDefault(h => !IngressHostNameNormalizer.IsWildcard(h)),
            route.IsH2c
        );
        return
        [
            .. tasks.Select(task =>
                _checks[(task, request)] = _checks.GetValueOrDefault((task, request))
                    ?? before.GetValueOrDefault((task, request))
                    ?? new DestinationHealthCheck(task, request, time)
            ),
        ];
    }
}
