using Gantry.Model.Ingress;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Manager.Changes;

/// <summary>
/// The ports, networks, subnets, volumes and addresses that a stack claims for itself in the whole cluster. Pure.
/// </summary>
internal static class StackResourceClaimCollector
{
    public static IReadOnlyList<ExclusiveResourceClaim> Collect(StackSpec stack) =>
        [
            .. (
                from service in stack.Services
                from port in service.GetAllPorts()
                where port.Published != 0
                select ExclusiveResourceClaim.FromPort(port)
            )
                .Concat(
                    stack.Networks.Where(n => !n.External).Select(n => new ExclusiveResourceClaim($"network {n.Name}"))
                )
                .Concat(
                    stack
                        .Networks.Where(n => !n.External && n.Subnet is not null)
                        .Select(n => new ExclusiveResourceClaim($"subnet {n.Subnet}"))
                )
                .Concat(
                    stack.Volumes.Where(v => !v.External).Select(v => new ExclusiveResourceClaim($"volume {v.Name}"))
                )
                .Concat(
                    stack
                        .Services.SelectMany(s => s.Ingress)
                        .SelectMany(GetRouteClaims)
                        .Select(c => new ExclusiveResourceClaim(c))
                )
                .Concat(
                    from service in stack.Services
                    from address in service.Container.GetFixedAddresses()
                    select new ExclusiveResourceClaim($"address {address.Address} of network {address.Network}")
                )
                .Distinct(),
        ];

    /// <summary>Returns the claims that a stack keeps while it is down: all but its ports and routes.</summary>
    public static IReadOnlyList<ExclusiveResourceClaim> CollectWithoutEndpoints(StackSpec stack) =>
        Collect(stack with { Services = [.. stack.Services.Select(WithoutEndpoints)] });

    private static ServiceSpec WithoutEndpoints(ServiceSpec service) =>
        service with
        {
            Ports = [],
            Ingress = [],
            Container = service.Container with { HostPorts = [] },
        };

    // Browsers trust all paths of a host alike: another stack with /login there would get its passwords and cookies.
    private static IEnumerable<string> GetRouteClaims(IngressRoute route) =>
        route.Claims.Select(c => $"the route {c}").Concat(route.Hosts.Select(h => $"the host {h}"));
}
