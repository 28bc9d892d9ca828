using Gantry.Ingress.Connections;
using Gantry.Model.Ingress;

namespace Gantry.Ingress.Routing;

/// <summary>
/// Builds a route table from each new configuration. Connections to tasks, health checks and rate limits are carried
/// over from the previous table. Not thread-safe.
/// </summary>
internal sealed class IngressRouteTableBuilder(TimeProvider time) : IDisposable
{
    private readonly CarriedItems<TaskConnectionSettings, Destination> _destinations = new();
    private readonly CarriedItems<(string Address, int Port), VisitorCounters> _counters = new();
    private readonly CarriedItems<(Destination, HealthCheckRequest), DestinationHealthCheck> _healthChecks = new();
    private readonly CarriedItems<string, RouteAccessCheck> _accessChecks = new();
    private readonly CarriedItems<string, HtpasswdFile> _passwordFiles = new();

    public IngressRouteTable Build(IngressConfig config)
    {
        var routes = new List<ServiceRoute>();
        foreach (var service in config.Services)
            routes.AddRange(service.Routes.Select(route => BuildRoute(config, service, route)));

        _destinations.RemoveUnused().ForEach(destination => destination.Retire());
        _healthChecks.RemoveUnused().ForEach(check => check.Dispose());
        _accessChecks.RemoveUnused().ForEach(check => check.Dispose());
        _counters.RemoveUnused();
        _passwordFiles.RemoveUnused();
        return new IngressRouteTable([.. routes]);
    }

    /// <summary>Returns the counts of each destination of the last table.</summary>
    public List<BackendTraffic> ReadTraffic() =>
        [.. _counters.Items.Select(entry => entry.Value.Read(entry.Key.Address, entry.Key.Port))];

    public void Dispose()
    {
        foreach (var check in _healthChecks.Items.Values)
            check.Dispose();
        foreach (var destination in _destinations.Items.Values)
            destination.Dispose();
        foreach (var check in _accessChecks.Items.Values)
            check.Dispose();
    }

    private ServiceRoute BuildRoute(IngressConfig config, IngressBackendService service, IngressRoute route)
    {
        var tasks = service
            .Backends.Select(address => GetOrAddDestination(CreateSettings(service, route, address)))
            .ToList();
        var upstream = new Upstream(service.FullName, tasks)
        {
            Policy = route.Policy,
            IsPaused = service.IsPaused,
            ExpectsTask = service.ExpectsTask,
            Checks = BuildHealthChecks(route, tasks),
        };
        return new ServiceRoute(route, upstream, GetOrAddAccessCheck(config, service, route))
        {
            AuthUpstream = FindAuthUpstream(config, service, route),
        };
    }

    private static TaskConnectionSettings CreateSettings(
        IngressBackendService service,
        IngressRoute route,
        string address
    )
    {
        var protocol = service.GetProtocol(address, route);
        var timeout = route.GetConnectTimeout();
        return new TaskConnectionSettings(address, service.GetPort(address, route))
        {
            Timeout = timeout < TaskConnectionSettings.MaxTimeout ? timeout : TaskConnectionSettings.MaxTimeout,
            IsH2c = protocol.IsH2c,
            Tls = protocol.Tls,
        };
    }

    private Destination GetOrAddDestination(TaskConnectionSettings settings)
    {
        var counters = _counters.GetOrAdd((settings.Address, settings.Port), () => new VisitorCounters());
        return _destinations.GetOrAdd(settings, () => new Destination(settings, counters, time));
    }

    private RouteAccessCheck GetOrAddAccessCheck(
        IngressConfig config,
        IngressBackendService service,
        IngressRoute route
    )
    {
        var users = route.BasicAuthUsers is { } lines ? string.Join('\n', lines) : null;
        var text = route.BasicAuth is { } secret ? FindSecretText(config, secret) : users;
        var passwords = text is null ? null : _passwordFiles.GetOrAdd(text, () => new HtpasswdFile(text));
        return _accessChecks.GetOrAdd(
            $"{service.FullName} {string.Join(' ', route.Claims)}",
            () => new RouteAccessCheck(route, passwords),
            known => known.Matches(route, passwords)
        );
    }

    private Upstream? FindAuthUpstream(IngressConfig config, IngressBackendService service, IngressRoute route)
    {
        if (route.ForwardAuth is not { } policy || policy.GetServiceName() is not { } name)
            return null;
        var port = new Uri(policy.Address).Port;
        var tasks = config
            .Services.Where(other => other.FullName == service.AuthServices?.GetValueOrDefault(name))
            .SelectMany(other => other.Backends)
            .Select(address => GetOrAddDestination(new TaskConnectionSettings(address, port)));
        return new Upstream(name, [.. tasks]);
    }

    private List<DestinationHealthCheck>? BuildHealthChecks(IngressRoute route, List<Destination> tasks)
    {
        if (route.Health is null)
            return null;
        var request = new HealthCheckRequest(route.Health, route.FindExactHost());
        return tasks.ConvertAll(task =>
            _healthChecks.GetOrAdd((task, request), () => new DestinationHealthCheck(task, request, time))
        );
    }

    private static string? FindSecretText(IngressConfig config, string name) =>
        config.Passwords.FirstOrDefault(secret => secret.Secret == name)?.Text;
}
