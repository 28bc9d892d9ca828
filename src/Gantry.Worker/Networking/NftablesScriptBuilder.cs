using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gantry.Worker.Dns;

namespace Gantry.Worker.Networking;

/// <summary>
/// Builds the nftables script that replaces one table with a set of routes, in one transaction. Pure; equal sets give
/// equal scripts, whatever their order.
/// <para>
/// A packet that is inside the old rules at that moment finds their maps empty, though not their sets
/// (findings/nftables-replace-empties-maps.sh). So every rule with a map is followed by one that does without.
/// Match lists of subnets with <see cref="SubnetMatchBuilder"/>, because interval sets can also be empty then.
/// </para>
/// </summary>
internal static class NftablesScriptBuilder
{
    /// <summary>
    /// The bit of the connection mark that means "routed by us". A high bit that no other software is known to use:
    /// Kubernetes uses 0xc000, Tailscale 0xff0000, Calico 0xffff0000 of the packet's mark, not of the connection's.
    /// </summary>
    public const uint Mark = 0x10000000;

    /// <summary>Fewer ports keep a rule each, and with it their own turn among the replicas.</summary>
    private const int MinRangeLength = 16;

    public static readonly string SetMark = $"ct mark set ct mark or {FormatHex(Mark)}";
    public static readonly string SetVirtualMark =
        $"ct mark set ct mark or {FormatHex(Mark | ServiceVirtualAddresses.Mark)}";

    /// <param name="bridges">Names of the interfaces with the container subnets.</param>
    /// <exception cref="ArgumentException">A route is impossible for any kernel; the message says which.</exception>
    public static string Write(string table, DesiredNftablesRuleset desired, IReadOnlyList<string> bridges)
    {
        var routes = GroupIntoRanges(SortRoutes(desired.Routes));
        var script = new StringBuilder();

        // Adding the table first allows deleting it even if it did not exist.
        AppendLine(script, $"add table ip {table}");
        AppendLine(script, $"delete table ip {table}");
        AppendLine(script, $"table ip {table} {{");
        WriteSet(script, "bridges", "ifname", bridges.Order(StringComparer.Ordinal).Select(name => $"\"{name}\""));
        WriteGuard(script);
        WritePorts(script, routes, desired.ContainerSubnets);
        WriteClosed(script, desired.Closed);
        if (desired.Virtual.All.Count > 0)
            desired.Virtual.Write(script, SetVirtualMark);
        desired.Mesh?.Write(script, SetMark);
        WriteHooks(script, desired);
        WriteEngineRules(script, desired);
        WriteRejectRules(script, routes.Where(range => range.First.Backends.Count == 0), desired.ContainerSubnets);
        WriteDnsRetryRules(script, desired.ContainerSubnets);
        AppendLine(script, "}");
        return script.ToString();
    }

    /// <summary>An expression that gives each new connection the next of the values.</summary>
    public static string FormatRoundRobin(IReadOnlyList<string> values) =>
        $"numgen inc mod {values.Count} map {{ {string.Join(", ", values.Select((value, i) => $"{i} : {value}"))} }}";

    // A route for a single address must come before the route of the same port for all addresses.
    private static List<PortRoute> SortRoutes(IReadOnlyList<PortRoute> routes)
    {
        var ordered = routes
            .OrderBy(r => r.HostIp is null)
            .ThenBy(r => r.HostIp?.ToString(), StringComparer.Ordinal)
            .ThenBy(r => r.Protocol)
            .ThenBy(r => r.Port)
            .ToList();
        foreach (var route in ordered)
            Check(route);
        if (ordered.GroupBy(r => (r.HostIp, r.Port, r.Protocol)).FirstOrDefault(g => g.Count() > 1) is { } duplicate)
            throw new ArgumentException(
                $"{Describe(duplicate.First())} has two routes. Merge the backends into one route."
            );
        return ordered;
    }

    // The kernel takes 25 s to load a rule for each of 10,000 ports, at every change, and answers no other tool
    // meanwhile.
    private static List<(PortRoute First, int Last)> GroupIntoRanges(List<PortRoute> routes)
    {
        List<(PortRoute First, int Last)> ranges = [];
        for (var start = 0; start < routes.Count; )
        {
            var end = start + 1;
            while (end < routes.Count && IsConsecutive(routes[end - 1], routes[end]))
                end++;
            if (end - start >= MinRangeLength)
                ranges.Add((routes[start], routes[end - 1].Port));
            else
                ranges.AddRange(routes[start..end].Select(route => (route, route.Port)));
            start = end;
        }

        return ranges;
    }

    // One rule can change only the address, so each port must be the same in the containers.
    private static bool IsConsecutive(PortRoute route, PortRoute next) =>
        next.Key == route.Key with { Port = route.Port + 1 }
        && route.Backends.All(b => b.Port == route.Port)
        && next.Backends.All(b => b.Port == next.Port)
        && route.Backends.Select(b => b.Address).ToHashSet().SetEquals(next.Backends.Select(b => b.Address));

    private static void Check(PortRoute route)
    {
        var addresses = route.Backends.Select(backend => backend.Address);
        if (route.HostIp is not null)
            addresses = addresses.Prepend(route.HostIp);
        if (addresses.FirstOrDefault(a => a.AddressFamily != AddressFamily.InterNetwork) is { } invalid)
            throw new ArgumentException(
                $"{Describe(route)}: {invalid} is not an IPv4 address. Published ports only support IPv4."
            );
        if (route.Backends.Select(backend => backend.Port).Append(route.Port).Any(port => port is < 1 or > 65535))
            throw new ArgumentException($"{Describe(route)}: ports must be from 1 to 65535.");
    }

    private static string Describe(PortRoute route) =>
        $"Port {route.Port}/{FormatProtocol(route.Protocol)} on {route.HostIp?.ToString() ?? "every address"}";

    private static IEnumerable<string> SortSubnets(IReadOnlyList<IPNetwork> subnets) =>
        subnets.Distinct().Select(subnet => subnet.ToString()).Order(StringComparer.Ordinal);

    private static void WriteSet(StringBuilder script, string name, string type, IEnumerable<string> elements)
    {
        AppendLine(script, $"  set {name} {{");
        AppendLine(script, $"    type {type}");
        if (string.Join(", ", elements) is { Length: > 0 } list)
            AppendLine(script, $"    elements = {{ {list} }}");
        AppendLine(script, "  }");
    }

    // route_localnet makes the kernel accept 127.0.0.0/8 on the bridges; without this rule, a container could then
    // reach everything that listens only on the host's loopback (CVE-2020-8558). Replies to our own connections arrive
    // for the bridge's address and are translated back later, so no legitimate packet matches.
    private static void WriteGuard(StringBuilder script)
    {
        AppendLine(script, "  chain guard {");
        AppendLine(script, "    type filter hook prerouting priority -300; policy accept;");
        AppendLine(script, "    iifname @bridges ip daddr 127.0.0.0/8 drop");
        AppendLine(script, "    iifname @bridges ip saddr 127.0.0.0/8 drop");
        AppendLine(script, "  }");
    }

    // Replies on accepted inbound connections do not count as outbound traffic.
    private static void WriteClosed(StringBuilder script, IReadOnlyList<InternalNetworkSubnets> networks)
    {
        if (networks.Count == 0)
            return;
        AppendLine(script, "  chain closed {");
        var exits = networks.SelectMany(n => n.Exits).Select(e => (new IPNetwork(e.From, 32), IPNetwork.Parse(e.To)));
        foreach (var match in SubnetMatchBuilder.MatchAnyPair(exits))
            AppendLine(script, $"    {match} accept");
        foreach (var network in networks)
        {
            // A container's address is known only once it runs. A first packet that is dropped is sent again; a
            // rejected one fails.
            var verdict = network.MayHaveExits ? "drop" : "reject with icmp type admin-prohibited";
            var isOutside = SubnetMatchBuilder.MatchNone("ip daddr", network.Parts.Select(IPNetwork.Parse));
            AppendLine(script, $"    ip saddr {network.Own} {isOutside} ct direction original {verdict}");
        }

        AppendLine(script, "  }");
        foreach (var hook in (string[])["forward", "input"])
        {
            AppendLine(script, $"  chain closed_{hook} {{");
            AppendLine(script, $"    type filter hook {hook} priority -15; policy accept;");
            AppendLine(script, "    jump closed");
            AppendLine(script, "  }");
        }
    }

    private static void WritePorts(
        StringBuilder script,
        List<(PortRoute First, int Last)> routes,
        IReadOnlyList<IPNetwork> containerSubnets
    )
    {
        AppendLine(script, "  chain ports {");
        WriteDnsExemption(script, containerSubnets);
        foreach (var (route, last) in routes)
        {
            foreach (var action in BuildActions(route, isRange: last > route.Port))
                AppendLine(script, $"    {FormatMatch(route, last)} {action}");
        }

        AppendLine(script, "  }");
    }

    // Containers send DNS queries to port 53 of the gateway. A stack that publishes port 53 must not block them.
    private static void WriteDnsExemption(StringBuilder script, IReadOnlyList<IPNetwork> containerSubnets)
    {
        foreach (var match in SubnetMatchBuilder.MatchAny("ip daddr", containerSubnets))
            AppendLine(script, $"    {match} meta l4proto {{ tcp, udp }} th dport {DnsSettings.StandardPort} return");
    }

    // After a worker is killed, nothing listens for a moment. A resolver repeats a query that gets no reply, but gives up
    // at once if the port is closed, and programs such as nginx then exit.
    private static void WriteDnsRetryRules(StringBuilder script, IReadOnlyList<IPNetwork> containerSubnets)
    {
        var isClosedPort =
            $"icmp type destination-unreachable icmp code port-unreachable ct original protocol udp ct original proto-dst {DnsSettings.StandardPort}";
        AppendLine(script, "  chain dns_retry {");
        AppendLine(script, "    type filter hook output priority -10; policy accept;");
        foreach (var match in SubnetMatchBuilder.MatchAny("ip saddr", containerSubnets))
            AppendLine(script, $"    {isClosedPort} {match} drop");
        AppendLine(script, "  }");
    }

    private static IEnumerable<string> BuildActions(PortRoute route, bool isRange)
    {
        var backends = route
            .Backends.Distinct()
            .OrderBy(b => b.Address.ToString(), StringComparer.Ordinal)
            .ThenBy(b => b.Port)
            .ToList();
        if (backends.Count > 1)
            yield return $"{SetMark} dnat ip to {FormatRoundRobin([.. backends.Select(b => isRange ? $"{b.Address}" : $"{b.Address} . {b.Port}")])}";

        // Without backends it must not fall through: a route of the same port for all addresses would match.
        yield return backends is [var first, ..]
            ? $"{SetMark} dnat ip to {(isRange ? $"{first.Address}" : $"{first}")}"
            : "return";
    }

    // Ten before the engine's own chains (-100 and 100): a port is either ours or the engine's, and ours is checked
    // first. nft 1.0.6 knows the name "dstnat" only in prerouting, hence numbers.
    private static void WriteHooks(StringBuilder script, DesiredNftablesRuleset desired)
    {
        AppendLine(script, "  chain prerouting {");
        AppendLine(script, "    type nat hook prerouting priority -110; policy accept;");
        if (desired.Virtual.All.Count > 0)
            AppendLine(script, "    ip daddr @virtual_addresses jump virtual_callers");
        AppendLine(script, "    fib daddr type local jump ports");
        AppendLine(script, "  }");
        AppendLine(script, "  chain output {");
        AppendLine(script, "    type nat hook output priority -110; policy accept;");
        if (desired.Virtual.All.Count > 0)
            AppendLine(script, "    ip daddr @virtual_addresses jump virtual");
        AppendLine(script, "    fib daddr type local jump ports");
        AppendLine(script, "  }");

        // Masquerades only clients that could not get a reply otherwise: the host's loopback, and containers.
        var isOurs = $"ct mark and {FormatHex(Mark)} == {FormatHex(Mark)} ct status dnat";
        AppendLine(script, "  chain postrouting {");
        AppendLine(script, "    type nat hook postrouting priority 90; policy accept;");
        desired.Mesh?.WriteSources(
            script,
            $"ct mark and {FormatHex(Mark | ServiceVirtualAddresses.Mark)} == {FormatHex(Mark)} ct status dnat"
        );
        AppendLine(script, $"    {isOurs} ip saddr 127.0.0.0/8 masquerade");
        foreach (var match in SubnetMatchBuilder.MatchAny("ip saddr", desired.ContainerSubnets))
            AppendLine(script, $"    {isOurs} {match} masquerade");
        AppendLine(script, "  }");
    }

    // The engine has such rules too. A firewall that is reloaded removes them until the engine restarts: its containers
    // would be open to each other, and offline. The mesh has an isolation of its own.
    private static void WriteEngineRules(StringBuilder script, DesiredNftablesRuleset desired)
    {
        if (desired.Bridges.Count == 0)
            return;
        AppendLine(script, "  chain isolation {");
        AppendLine(script, "    type filter hook forward priority -5; policy accept;");
        AppendLine(script, "    ct state != new accept");
        AppendLine(script, "    ct status dnat accept");
        foreach (
            var subnet in SortSubnets([
                .. desired.Bridges.Where(b => b.IsIsolated && desired.Mesh is null).Select(b => b.Subnet),
            ])
        )
            AppendLine(script, $"    ip daddr {subnet} ip saddr != {subnet} drop");
        AppendLine(script, "  }");

        var masqueraded = desired.Bridges.Where(b => b.IsMasqueraded).Select(b => b.Subnet);
        var isOutside = SubnetMatchBuilder.MatchNone("ip daddr", desired.ContainerSubnets);
        AppendLine(script, "  chain outbound {");
        AppendLine(script, "    type nat hook postrouting priority 110; policy accept;");
        foreach (var match in SubnetMatchBuilder.MatchAny("ip saddr", masqueraded))
            AppendLine(script, $"    {match} {isOutside} ip daddr < 224.0.0.0 masquerade");
        AppendLine(script, "  }");
    }

    private static void WriteRejectRules(
        StringBuilder script,
        IEnumerable<(PortRoute First, int Last)> routes,
        IReadOnlyList<IPNetwork> containerSubnets
    )
    {
        AppendLine(script, "  chain refuse {");
        AppendLine(script, "    type filter hook input priority -10; policy accept;");
        WriteDnsExemption(script, containerSubnets);
        foreach (var (route, last) in routes)
        {
            // Reject only new connections, because an outgoing connection of this host may use the same local port.
            var mode = route.Protocol == PortProtocol.Tcp ? "reject with tcp reset" : "reject";
            AppendLine(script, $"    ct state new {FormatMatch(route, last)} {mode}");
        }

        AppendLine(script, "  }");
    }

    private static string FormatMatch(PortRoute route, int last)
    {
        var port = $"{FormatProtocol(route.Protocol)} dport {route.Port}{(last > route.Port ? $"-{last}" : "")}";
        return route.HostIp is null ? port : $"ip daddr {route.HostIp} {port}";
    }

    private static string FormatProtocol(PortProtocol protocol) =>
        protocol switch
        {
            PortProtocol.Tcp => "tcp",
            PortProtocol.Udp => "udp",
            PortProtocol.Sctp => "sctp",
            _ => throw new ArgumentOutOfRangeException(nameof(protocol), protocol, null),
        };

    private static string FormatHex(uint value) => $"0x{value.ToString("x8", CultureInfo.InvariantCulture)}";

    private static void AppendLine(StringBuilder script, string line) => script.Append(line).Append('\n');
}
