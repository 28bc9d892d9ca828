using System.Net;
using System.Net.Sockets;
using Gantry.Model.Nodes;
using Gantry.Wire;

namespace Gantry.Worker.Networking;

/// <summary>
/// Converts the manager's routes to kernel routes. An invalid route is skipped and reported, so that one mistake in one
/// file does not cost every other service its port. Pure.
/// </summary>
/// <param name="Problems">One sentence for each skipped route.</param>
/// <param name="Held">The skipped routes whose port a local process uses.</param>
internal sealed record PortRouteMappingResult(
    DesiredNftablesRuleset Routes,
    IReadOnlyList<string> Problems,
    IReadOnlyList<ConflictingPort> Held
)
{
    /// <param name="findHolder">Returns the process that uses a port; null if it is free or ours.</param>
    public static PortRouteMappingResult Create(
        IReadOnlyList<AssignedPortRoute> routes,
        IReadOnlyList<AssignedNetwork> networks,
        Func<PortRoute, string?> findHolder
    )
    {
        var read = new List<PortRoute>();
        var owners = new Dictionary<PublishedPortKey, AssignedPortRoute>();
        var problems = new List<string>();
        var conflicts = new List<ConflictingPort>();
        foreach (var route in routes)
        {
            if (Validate(route) is { } problem)
            {
                problems.Add(
                    $"Port {route.Published}/{route.Protocol} of {route.Stack}_{route.Service} is not published: {problem}"
                );
                continue;
            }

            var next = new PortRoute(
                ParseHostIp(route),
                route.Published,
                ParseProtocol(route.Protocol) ?? default,
                ParseBackends(route)
            );
            if (!owners.TryAdd(next.Key, route))
                Merge(next, route);
            else if (findHolder(next) is { } holder)
                RecordConflict(route, holder);
            else
                read.Add(next);
        }

        List<IPNetwork> subnets = [];
        foreach (var network in networks)
        {
            if (
                IPNetwork.TryParse(network.Subnet, out var subnet)
                && subnet.BaseAddress.AddressFamily == AddressFamily.InterNetwork
            )
                subnets.Add(subnet);
        }

        return new PortRouteMappingResult(new DesiredNftablesRuleset(read, subnets), problems, conflicts);

        // The process that used the port first keeps it: a route would silently take its traffic away.
        void RecordConflict(AssignedPortRoute route, string holder)
        {
            conflicts.Add(new ConflictingPort(route.Stack, route.Service, route.Published, route.Protocol, holder));
            problems.Add(
                $"Port {route.Published}/{route.Protocol} of {route.Stack}_{route.Service} is not published: it is in use by {holder}. "
                    + "It will be published as soon as the port is free. You can also choose another port."
            );
        }

        // Two entries of a service may mean the same port ("80:80" and "0.0.0.0:80:80"): the same containers answer.
        void Merge(PortRoute next, AssignedPortRoute route)
        {
            var owner = owners[next.Key];
            if ((owner.Stack, owner.Service) != (route.Stack, route.Service))
            {
                problems.Add(
                    $"Port {route.Published}/{route.Protocol} of {route.Stack}_{route.Service} is not published: "
                        + $"it is already used by {owner.Stack}_{owner.Service}. Choose another port."
                );
                return;
            }

            // None is read when the port is held.
            if (read.FindIndex(r => r.Key == next.Key) is >= 0 and var index)
                read[index] = read[index] with { Backends = [.. read[index].Backends.Union(next.Backends)] };
        }
    }

    private static string? Validate(AssignedPortRoute route)
    {
        if (ParseProtocol(route.Protocol) is null)
            return $"'{route.Protocol}' is not a valid protocol for a port. Use tcp, udp or sctp.";
        if (route.Published is < 1 or > 65535)
            return "ports must be from 1 to 65535.";
        if (string.IsNullOrEmpty(route.HostIp))
            return null;
        if (!IPAddress.TryParse(route.HostIp, out var address))
            return $"'{route.HostIp}' is not a valid host IP address. Use an IPv4 address of this machine, or omit it.";
        return IsEvery(address) || address.AddressFamily == AddressFamily.InterNetwork
            ? null
            : $"{address} is an IPv6 address, but ports are only published on IPv4. Use an IPv4 address of this machine, or omit it.";
    }

    private static IPAddress? ParseHostIp(AssignedPortRoute route) =>
        IPAddress.TryParse(route.HostIp, out var address) && !IsEvery(address) ? address : null;

    private static bool IsEvery(IPAddress address) =>
        address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    // Skips only the invalid address; the service's other backends still answer.
    private static List<IPEndPoint> ParseBackends(AssignedPortRoute route) =>
        [
            .. from backend in route.Backends
            let address = IPAddress.TryParse(backend.Address, out var parsed)
            && parsed.AddressFamily == AddressFamily.InterNetwork
                ? parsed
                : null
            where address is not null && backend.Port is >= 1 and <= 65535
            select new IPEndPoint(address, backend.Port),
        ];

    private static PortProtocol? ParseProtocol(string protocol) =>
        protocol switch
        {
            "tcp" => PortProtocol.Tcp,
            "udp" => PortProtocol.Udp,
            "sctp" => PortProtocol.Sctp,
            _ => null,
        };
}
