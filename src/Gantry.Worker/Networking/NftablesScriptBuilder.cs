using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gantry.Worker.Networking;

/// <summary>
/// Builds the nftables script that replaces one table with a set of routes, in one transaction. Pure; equal sets give
/// equal scripts, whatever their order.
/// <para>
/// A packet that is inside the old rules at that moment finds their maps empty, though not their sets
/// (findings/nftables-replace-empties-maps.sh). So every rule with a map is followed by one that does without.
/// </para>
/// </summary>
internal static class NftablesScriptBuilder
{
    /// <summary>
    /// The bit of the connection mark that means "routed by us". A high bit that no other software is known to use:
    /// Kubernetes uses 0xc000, Tailscale 0xff0000, Calico 0xffff0000 of the packet's mark, not of the connection's.
    /// </summary>
    public const uint Mark = 0x10000000;

    private const int DnsPort = 53;

    /// <summary>Fewer ports keep a rule each, and with it their own turn among the replicas.</summary>
    private const int ShortestRange = 16;

    public static readonly string SetMark = $"ct mark set ct mark or {Hex(Mark)}";
    public static readonly string SetVirtualMark = $"ct mark set ct mark or {Hex(Mark | ServiceVirtualAddresses.Mark)}";

    /// <param name="bridges">Names of the interfaces with the container subnets.</param>
    /// <exception cref="ArgumentException">A route is impossible for any kernel; the message says which.</exception>
    public static string Write(string table, DesiredNftablesRuleset wanted, IReadOnlyList<string> bridges)
    {
        var routes = Ranges(Ordered(wanted.Routes));
        var script = new StringBuilder();

        // Adding the table first allows deleting it even if it did not exist.
        Line(script, $"add table ip {table}");
        Line(script, $"delete table ip {table}");
        Line(script, $"table ip {table} {{");
        WriteSet(script, "container_subnets", "ipv4_addr; flags interval; auto-merge", SortedSubnets(wanted.ContainerSubnets));
        WriteSet(script, "bridges", "ifname", bridges.Order(StringComparer.Ordinal).Select(name => $"\"{name}\""));
        WriteGuard(script);
        WritePorts(script, routes);
        WriteClosed(script, wanted.Closed);
        if (wanted.Virtual.All.Count > 0)
            wanted.Virtual.Write(script, SetVirtualMark);
        wanted.Mesh?.Write(script, SetMark);
        WriteHooks(script, wanted);
        WriteEngineRules(script, wanted);
        WriteRefusals(script, routes.Where(range => range.First.Backends.Count == 0));
        Line(script, "}");
        return script.ToString();
    }

    /// <summary>An expression that gives each new connection the next of the values.</summary>
    public static string InTurn(IReadOnlyList<string> values) => $"numgen inc mod {values.Count} map {{ {string.Join(", ", values.Select((value, i) => $"{i} : {value}"))} }}";

    // A route for a single address must come before the route of the same port for all addresses.
    private static List<PortRoute> Ordered(IReadOnlyList<PortRoute> routes)
    {
        var ordered = routes.OrderBy(r => r.HostIp is null)
            .ThenBy(r => r.HostIp?.ToString(), StringComparer.Ordinal)
            .ThenBy(r => r.Protocol)
            .ThenBy(r => r.Port)
            .ToList();
        foreach (var route in ordered)
            Check(route);
        if (ordered.GroupBy(r => (r.HostIp, r.Port, r.Protocol)).FirstOrDefault(g => g.Count() > 1) is { } twice)
            throw new ArgumentException($"{Describe(twice.First())} has two routes. Merge the backends into one route.");
        return ordered;
    }

    // The kernel takes 25 s to load a rule for each of 10,000 ports, at every change, and answers no other tool meanwhile.
    private static List<(PortRoute First, int Last)> Ranges(List<PortRoute> routes)
    {
        List<(PortRoute First, int Last)> ranges = [];
        for (var start = 0; start < routes.Count;)
        {
            var end = start + 1;
            while (end < routes.Count && Continues(routes[end - 1], routes[end]))
                end++;
            if (end - start >= ShortestRange)
                ranges.Add((routes[start], routes[end - 1].Port));
            else
                ranges.AddRange(routes[start..end].Select(route => (route, route.Port)));
            start = end;
        }

        return ranges;
    }

    // One rule can change only the address, so each port must be the same in the containers.
    private static bool Continues(PortRoute route, PortRoute next) =>
        next.Key == route.Key with { Port = route.Port + 1 }
        && route.Backends.All(b => b.Port == route.Port)
        && next.Backends.All(b => b.Port == next.Port)
        && route.Backends.Select(b => b.Address).ToHashSet().SetEquals(next.Backends.Select(b => b.Address));

    private static void Check(PortRoute route)
    {
        var addresses = route.Backends.Select(backend => backend.Address);
        if (route.HostIp is not null)
            addresses = addresses.Prepend(route.HostIp);
        if (addresses.FirstOrDefault(a => a.AddressFamily != AddressFamily.InterNetwork) is { } wrong)
            throw new ArgumentException($"{Describe(route)}: {wrong} is not an IPv4 address. Published ports only support IPv4.");
        if (route.Backends.Select(backend => backend.Port).Append(route.Port).Any(port => port is < 1 or > 65535))
            throw new ArgumentException($"{Describe(route)}: ports must be from 1 to 65535.");
    }

    private static string Describe(PortRoute route) =>
        $"Port {route.Port}/{Name(route.Protocol)} on {route.HostIp?.ToString() ?? "every address"}";

    private static IEnumerable<string> SortedSubnets(IReadOnlyList<IPNetwork> subnets) =>
        subnets.Distinct().Select(subnet => subnet.ToString()).Order(StringComparer.Ordinal);

    private static void WriteSet(StringBuilder script, string name, string type, IEnumerable<string> elements)
    {
        Line(script, $"  set {name} {{");
        Line(script, $"    type {type}");
        if (string.Join(", ", elements) is { Length: > 0 } list)
            Line(script, $"    elements = {{ {list} }}");
        Line(script, "  }");
    }

    // route_localnet makes the kernel accept 127.0.0.0/8 on the bridges; without this rule, a container could then
    // reach everything that listens only on the host's loopback (CVE-2020-8558). Replies to our own connections arrive
    // for the bridge's address and are translated back later, so no legitimate packet matches.
    private static void WriteGuard(StringBuilder script)
    {
        Line(script, "  chain guard {");
        Line(script, "    type filter hook prerouting priority -300; policy accept;");
        Line(script, "    iifname @bridges ip daddr 127.0.0.0/8 drop");
        Line(script, "    iifname @bridges ip saddr 127.0.0.0/8 drop");
        Line(script, "  }");
    }

    // Replies on accepted inbound connections do not count as outbound traffic.
    private static void WriteClosed(StringBuilder script, IReadOnlyList<InternalNetworkSubnets> networks)
    {
        if (networks.Count == 0)
            return;
        WriteSet(script, "closed_exits", "ipv4_addr . ipv4_addr; flags interval", networks.SelectMany(n => n.Exits).Select(e => $"{e.From} . {e.To}").Distinct().Order(StringComparer.Ordinal));
        foreach (var hook in (string[])["forward", "input"])
        {
            Line(script, $"  chain closed_{hook} {{");
            Line(script, $"    type filter hook {hook} priority -15; policy accept;");
            Line(script, "    ip saddr . ip daddr @closed_exits accept");
            foreach (var network in networks)
            {
                // A container's address is known only once it runs. A first packet that is dropped is sent again; a rejected one fails.
                var verdict = network.MayHaveExits ? "drop" : "reject with icmp type admin-prohibited";
                Line(script, $"    ip saddr {network.Own} ip daddr != {{ {string.Join(", ", network.Parts)} }} ct direction original {verdict}");
            }

            Line(script, "  }");
        }
    }

    private static void WritePorts(StringBuilder script, List<(PortRoute First, int Last)> routes)
    {
        Line(script, "  chain ports {");

        // Containers send DNS queries to port 53 of the gateway. A stack that publishes port 53 must not block them.
        Line(script, $"    ip daddr @container_subnets meta l4proto {{ tcp, udp }} th dport {DnsPort} return");
        foreach (var (route, last) in routes)
        {
            foreach (var action in Actions(route, isRange: last > route.Port))
                Line(script, $"    {Match(route, last)} {action}");
        }

        Line(script, "  }");
    }

    private static IEnumerable<string> Actions(PortRoute route, bool isRange)
    {
        var backends = route.Backends.Distinct().OrderBy(b => b.Address.ToString(), StringComparer.Ordinal).ThenBy(b => b.Port).ToList();
        if (backends.Count > 1)
            yield return $"{SetMark} dnat ip to {InTurn([.. backends.Select(b => isRange ? $"{b.Address}" : $"{b.Address} . {b.Port}")])}";

        // Without backends it must not fall through: a route of the same port for all addresses would match.
        yield return backends is [var first, ..] ? $"{SetMark} dnat ip to {(isRange ? $"{first.Address}" : $"{first}")}" : "return";
    }

    // Ten before the engine's own chains (-100 and 100): a port is either ours or the engine's, and ours is checked
    // first. nft 1.0.6 knows the name "dstnat" only in prerouting, hence numbers.
    private static void WriteHooks(StringBuilder script, DesiredNftablesRuleset wanted)
    {
        Line(script, "  chain prerouting {");
        Line(script, "    type nat hook prerouting priority -110; policy accept;");
        if (wanted.Virtual.All.Count > 0)
            Line(script, "    ip saddr . ip daddr @virtual_callers jump virtual");
        Line(script, "    fib daddr type local jump ports");
        Line(script, "  }");
        Line(script, "  chain output {");
        Line(script, "    type nat hook output priority -110; policy accept;");
        if (wanted.Virtual.All.Count > 0)
            Line(script, "    ip daddr @virtual_addresses jump virtual");
        Line(script, "    fib daddr type local jump ports");
        Line(script, "  }");

        // Masquerades only clients that could not get a reply otherwise: the host's loopback, and containers.
        var isOurs = $"ct mark and {Hex(Mark)} == {Hex(Mark)} ct status dnat";
        Line(script, "  chain postrouting {");
        Line(script, "    type nat hook postrouting priority 90; policy accept;");
        wanted.Mesh?.WriteSources(script, $"ct mark and {Hex(Mark | ServiceVirtualAddresses.Mark)} == {Hex(Mark)} ct status dnat");
        Line(script, $"    {isOurs} ip saddr 127.0.0.0/8 masquerade");
        Line(script, $"    {isOurs} ip saddr @container_subnets masquerade");
        Line(script, "  }");
    }

    // The engine has such rules too. A firewall that is reloaded removes them until the engine restarts: its containers would be open
    // to each other, and offline. The mesh has an isolation of its own.
    private static void WriteEngineRules(StringBuilder script, DesiredNftablesRuleset wanted)
    {
        if (wanted.Bridges.Count == 0)
            return;
        Line(script, "  chain isolation {");
        Line(script, "    type filter hook forward priority -5; policy accept;");
        Line(script, "    ct state != new accept");
        Line(script, "    ct status dnat accept");
        foreach (var subnet in SortedSubnets([.. wanted.Bridges.Where(b => b.IsIsolated && wanted.Mesh is null).Select(b => b.Subnet)]))
            Line(script, $"    ip daddr {subnet} ip saddr != {subnet} drop");
        Line(script, "  }");
        WriteSet(script, "masqueraded", "ipv4_addr; flags interval; auto-merge", SortedSubnets([.. wanted.Bridges.Where(b => b.IsMasqueraded).Select(b => b.Subnet)]));
        Line(script, "  chain outbound {");
        Line(script, "    type nat hook postrouting priority 110; policy accept;");
        Line(script, "    ip saddr @masqueraded ip daddr != @container_subnets ip daddr < 224.0.0.0 masquerade");
        Line(script, "  }");
    }

    private static void WriteRefusals(StringBuilder script, IEnumerable<(PortRoute First, int Last)> routes)
    {
        Line(script, "  chain refuse {");
        Line(script, "    type filter hook input priority -10; policy accept;");
        foreach (var (route, last) in routes)
        {
            // Rejects only new connections: one that this host opened may use the same port number on its own side.
            var how = route.Protocol == PortProtocol.Tcp ? "reject with tcp reset" : "reject";
            Line(script, $"    ct state new {Match(route, last)} {how}");
        }

        Line(script, "  }");
    }

    private static string Match(PortRoute route, int last)
    {
        var port = $"{Name(route.Protocol)} dport {route.Port}{(last > route.Port ? $"-{last}" : "")}";
        return route.HostIp is null ? port : $"ip daddr {route.HostIp} {port}";
    }

    private static string Name(PortProtocol protocol) => protocol switch
    {
        PortProtocol.Tcp => "tcp",
        PortProtocol.Udp => "udp",
        PortProtocol.Sctp => "sctp",
        _ => throw new ArgumentOutOfRangeException(nameof(protocol), protocol, null),
    };

    private static string Hex(uint value) => $"0x{value.ToString("x8", CultureInfo.InvariantCulture)}";

    private static void Line(StringBuilder script, string line) => script.Append(line).Append('\n');
}
