using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Sources;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Planning.Conditions;

/// <summary>
/// Finds the ports, routes and previews that are open although nobody has asked for it: those that ran before the safe defaults, and
/// imported ones. Pure. See decision 0095.
/// </summary>
internal static class ExposureConditions
{
    public static IEnumerable<Condition> Derive(Snapshot state) =>
        state
            .Services.Where(service => service is { IsRemoved: false, IsStopped: false, OneOffOf: null })
            .GroupBy(service => service.Stack, service => service.FileSpec)
            .OrderBy(stack => stack.Key, StringComparer.Ordinal)
            .SelectMany(stack => Derive(stack.Key, [.. stack]))
            .Concat(DeriveForPreviews(state));

    public static IEnumerable<Condition> Derive(string stack, IReadOnlyList<ServiceSpec> services)
    {
        var ports = (
            from service in services
            from port in ListOpenDatabasePorts(service)
            select $"{port.Target} of {service.Name}"
        )
            .Distinct()
            .ToList();
        if (ports.Count > 0)
            yield return Create(
                ConditionType.PortOpen,
                $"Everyone who reaches a node can connect to port {string.Join(", ", ports)}, and ufw does not guard it.",
                "In 'ports', write 127.0.0.1: before the port to close it, or 0.0.0.0: to keep it open. Then run: gantry up"
            );

        var routes = services.SelectMany(service => service.Ingress).ToList();
        var hosts = routes
            .Where(route => NeedsTls(route, routes))
            .SelectMany(route => route.Hosts.DefaultIfEmpty("every host"))
            .Distinct()
            .ToList();
        if (hosts.Count > 0)
            yield return Create(
                ConditionType.RouteUnencrypted,
                $"The route for {string.Join(", ", hosts)} has no HTTPS.",
                "Give the route 'tls: auto', or 'tls: off' to keep plain HTTP. Then run: gantry up"
            );

        Condition Create(string type, string message, string fix) =>
            new(Condition.OfStack, stack, type, ConditionReason.NotDeclared, message, fix) { Stack = stack };
    }

    /// <summary>Lists the ports of databases and message brokers that have no host address.</summary>
    public static IEnumerable<PublishedPort> ListOpenDatabasePorts(ServiceSpec service)
    {
        var open = service.GetAllPorts().Where(port => port is { HostIp: null, Protocol: "tcp" }).ToList();
        return open.Count > 0 && DatabaseImage.IsAnyServer(service.Container)
            ? open
            : open.Where(port => DatabasePorts.FindName(port.Target) is not null);
    }

    /// <summary>Whether a route has no <c>tls</c>, and has a password or public names.</summary>
    /// <param name="routes">All routes of its stack. A host that one of them serves with TLS has a certificate.</param>
    public static bool NeedsTls(IngressRoute route, IReadOnlyList<IngressRoute> routes) =>
        route is { Tls: null, IsTlsOff: false }
        && (route.NeedsPassword() || (route.HasOnlyPublicHosts() && FindOwnTls(route, routes) is null));

    /// <summary>Returns the <c>tls</c> that the file gives another route with one of these hosts; null if there is none.</summary>
    public static string? FindOwnTls(IngressRoute route, IReadOnlyList<IngressRoute> routes) =>
        routes
            .FirstOrDefault(other =>
                other is { Tls: not null, IsTlsDefault: false } && other.Hosts.Intersect(route.Hosts).Any()
            )
            ?.Tls;

    private static IEnumerable<Condition> DeriveForPreviews(Snapshot state) =>
        from source in state.GetAll<GitSource>()
        where source is { Settings.Previews: not null, AcceptedEnvFiles: null }
        select new Condition(
            Condition.OfStack,
            source.Stack,
            ConditionType.PreviewsUnprotected,
            ConditionReason.NotDeclared,
            "Its previews have no password, and get every env file of the repository.",
            $"Turn them on again: gantry source update {source.Stack} --previews '{source.Settings.Previews!.Branches}'"
        )
        {
            Stack = source.Stack,
        };
}
