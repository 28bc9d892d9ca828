using Gantry.Model.Certificates;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Store;

namespace Gantry.Orchestration.Planning;

/// <summary>Finds the routes and published ports that a change takes away from a stack. Pure.</summary>
internal static class RemovedEndpointFinder
{
    /// <returns>For example <c>the route shop.example.com/api</c> and <c>port 8080/tcp</c>. Those of removed services are left out.</returns>
    public static List<string> Find(string stack, Snapshot before, Snapshot after)
    {
        var next = after
            .GetServices(stack)
            .Where(service => !service.IsRemoved)
            .Select(service => service.Spec)
            .ToList();
        var last = before
            .GetServices(stack)
            .Select(service => service.Spec)
            .Where(spec => next.Exists(other => other.Name == spec.Name))
            .ToList();
        var served = ListRoutes(next);
        var routes = ListRoutes(last).Where(route => !served.Exists(other => Covers(other, route)));
        var ports = ListPorts(last).Except(ListPorts(next));
        return [.. routes.Select(route => $"the route {route.Host}{route.Prefix}").Concat(ports).Distinct()];
    }

    private static List<(string Host, string Prefix)> ListRoutes(List<ServiceSpec> services) =>
        [
            .. from route in services.SelectMany(service => service.Ingress)
            from address in route.ListAddresses()
            select (address.Host ?? "*", address.Prefix),
        ];

    // A port that Gantry chooses is no promise to anybody outside.
    private static IEnumerable<string> ListPorts(List<ServiceSpec> services) =>
        services
            .SelectMany(service => service.GetAllPorts())
            .Where(port => port.Published != 0)
            .Select(port => ExclusiveResourceClaim.FromPort(port).Name);

    private static bool Covers((string Host, string Prefix) wide, (string Host, string Prefix) narrow)
    {
        var hasHost =
            wide.Host == "*"
            || wide.Host == narrow.Host
            || wide.Host == GeneratedIngressCertificateNames.GetWildcard(narrow.Host);
        return hasHost && $"{narrow.Prefix}/".StartsWith($"{wide.Prefix}/", StringComparison.Ordinal);
    }
}
