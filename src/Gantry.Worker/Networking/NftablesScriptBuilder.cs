using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Gantry.Worker.Dns;

namespace Gantry.Worker.Networking;

/// <summary>
/// Builds the nftables table for a set of routes. Pure; equal sets give equal tables, whatever their order. Each published
/// port and each virtual address has a chain of its own, so that a changed replica changes no other rule.
/// <para>
/// A packet that is inside the old rules while they are replaced finds their maps empty, though not their sets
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
    public static NftablesTable Build(string name, DesiredNftablesRuleset desired, IReadOnlyList<string> bridges)
    {
        var routes = GroupIntoRanges(SortRoutes(desired.Routes));
        var table = new NftablesTable($"ip {name}");
        table.AddSet("bridges", "ifname", bridges.Order(StringComparer.Ordinal).Select(bridge => $"\"{bridge}\""));
        AddGuard(table);
        AddPorts(table, routes, desired.ContainerSubnets);
        AddClosed(table, desired.Closed);
        if (desired.Virtual.All.Count > 0)
            desired.Virtual.AddTo(table, SetVirtualMark);
        desired.Mesh?.AddTo(table, SetMark);
        AddHooks(table, desired);
        AddEngineRules(table, desired);
        AddRejectRules(table, routes.Where(range => range.First.Backends.Count == 0), desired.ContainerSubnets);
        AddDnsRetryRules(table, desired.ContainerSubnets);
        return table;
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

    // route_localnet makes the kernel accept 127.0.0.0/8 on the bridges; without this rule, a container could then
    // reach everything that listens only on the host's loopback (CVE-2020-8558). Replies to our own connections arrive
    // for the bridge's address and are translated back later, so no legitimate packet matches.
    private static void AddGuard(NftablesTable table) =>
        table.AddBaseChain(
            "guard",
            "filter hook prerouting priority -300",
            "iifname @bridges ip daddr 127.0.0.0/8 drop",
            "iifname @bridges ip saddr 127.0.0.0/8 drop"
        );

    // Replies on accepted inbound connections do not count as outbound traffic.
    private static void AddClosed(NftablesTable table, IReadOnlyList<InternalNetworkSubnets> networks)
    {
        if (networks.Count == 0)
            return;

        var exits = networks.SelectMany(n => n.Exits).Select(e => (new IPNetwork(e.From, 32), IPNetwork.Parse(e.To)));
        var rules = SubnetMatchBuilder.MatchAnyPair(exits).Select(match => $"{match} accept").ToList();
        foreach (var network in networks)
        {
            // A container's address is known only once it runs. A first packet that is dropped is sent again; a
            // rejected one fails.
            var verdict = network.MayHaveExits ? "drop" : "reject with icmp type admin-prohibited";
            var isOutside = SubnetMatchBuilder.MatchNone("ip daddr", network.Parts.Select(IPNetwork.Parse));
            rules.Add($"ip saddr {network.Own} {isOutside} ct direction original {verdict}");
        }

        table.AddChain("closed", rules);
        table.AddBaseChain("closed_forward", "filter hook forward priority -15", "jump closed");
        table.AddBaseChain("closed_input", "filter hook input priority -15", "jump closed");
    }

    // With "goto", a port without backends does not fall through to the route of the same port for all addresses.
    private static void AddPorts(
        NftablesTable table,
        List<(PortRoute First, int Last)> routes,
        IReadOnlyList<IPNetwork> containerSubnets
    )
    {
        var rules = BuildDnsExemptions(containerSubnets).ToList();
        foreach (var (route, last) in routes)
        {
            var address = route.HostIp is null ? "" : $"_{route.HostIp}".Replace('.', '_');
            var chain = $"{FormatProtocol(route.Protocol)}_{route.Port}{address}";
            table.AddChain(chain, BuildTranslations(route, isRange: last > route.Port));
            rules.Add($"{FormatMatch(route, last)} goto {chain}");
        }

        table.AddChain("ports", rules);
    }

    // Containers send DNS queries to port 53 of the gateway. A stack that publishes port 53 must not block them.
    private static IEnumerable<string> BuildDnsExemptions(IReadOnlyList<IPNetwork> containerSubnets) =>
        SubnetMatchBuilder
            .MatchAny("ip daddr", containerSubnets)
            .Select(match => $"{match} meta l4proto {{ tcp, udp }} th dport {DnsSettings.StandardPort} return");

    // After a worker is killed, nothing listens for a moment. A resolver repeats a query that gets no reply, but gives up
    // at once if the port is closed, and programs such as nginx then exit.
    private static void AddDnsRetryRules(NftablesTable table, IReadOnlyList<IPNetwork> containerSubnets)
    {
        var isClosedPort =
            $"icmp type destination-unreachable icmp code port-unreachable ct original protocol udp ct original proto-dst {DnsSettings.StandardPort}";
        var rules = SubnetMatchBuilder
            .MatchAny("ip saddr", containerSubnets)
            .Select(match => $"{isClosedPort} {match} drop");
        table.AddBaseChain("dns_retry", "filter hook output priority -10", rules);
    }

    // nft accepts a port in a translation only in a rule that matches the protocol.
    private static IEnumerable<string> BuildTranslations(PortRoute route, bool isRange)
    {
        var backends = route
            .Backends.Distinct()
            .OrderBy(b => b.Address.ToString(), StringComparer.Ordinal)
            .ThenBy(b => b.Port)
            .ToList();
        var translate = $"meta l4proto {FormatProtocol(route.Protocol)} {SetMark} dnat ip to";
        if (backends.Count > 1)
            yield return $"{translate} {FormatRoundRobin(backends.ConvertAll(b => isRange ? $"{b.Address}" : $"{b.Address} . {b.Port}"))}";
        if (backends is [var first, ..])
            yield return isRange ? $"{translate} {first.Address}" : $"{translate} {first}";
    }

    // Ten before the engine's own chains (-100 and 100): a port is either ours or the engine's, and ours is checked
    // first. nft 1.0.6 knows the name "dstnat" only in prerouting, hence numbers.
    private static void AddHooks(NftablesTable table, DesiredNftablesRuleset desired)
    {
        AddDestinationHook("prerouting", virtualChain: "virtual_callers");
        AddDestinationHook("output", virtualChain: "virtual");

        var isPublished =
            $"ct mark and {FormatHex(Mark | ServiceVirtualAddresses.Mark)} == {FormatHex(Mark)} ct status dnat";
        var rules = desired.Mesh?.BuildSourceNatRules(isPublished).ToList() ?? [];

        // Masquerades only clients that could not get a reply otherwise: the host's loopback, and containers.
        var isOurs = $"ct mark and {FormatHex(Mark)} == {FormatHex(Mark)} ct status dnat";
        rules.Add($"{isOurs} ip saddr 127.0.0.0/8 masquerade");
        foreach (var match in SubnetMatchBuilder.MatchAny("ip saddr", desired.ContainerSubnets))
            rules.Add($"{isOurs} {match} masquerade");
        table.AddBaseChain("postrouting", "nat hook postrouting priority 90", rules);

        void AddDestinationHook(string hook, string virtualChain)
        {
            string[] toVirtual =
                desired.Virtual.All.Count > 0 ? [$"ip daddr @virtual_addresses jump {virtualChain}"] : [];
            table.AddBaseChain(
                hook,
                $"nat hook {hook} priority -110",
                [.. toVirtual, "fib daddr type local jump ports"]
            );
        }
    }

    // The engine has such rules too. A firewall that is reloaded removes them until the engine restarts: its containers
    // would be open to each other, and offline. The mesh has an isolation of its own.
    private static void AddEngineRules(NftablesTable table, DesiredNftablesRuleset desired)
    {
        if (desired.Bridges.Count == 0)
            return;

        var isolated = desired.Bridges.Where(b => b.IsIsolated && desired.Mesh is null).Select(b => $"{b.Subnet}");
        var drops = isolated
            .Distinct()
            .Order(StringComparer.Ordinal)
            .Select(subnet => $"ip daddr {subnet} ip saddr != {subnet} drop");
        table.AddBaseChain(
            "isolation",
            "filter hook forward priority -5",
            ["ct state != new accept", "ct status dnat accept", .. drops]
        );

        var masqueraded = desired.Bridges.Where(b => b.IsMasqueraded).Select(b => b.Subnet);
        var isOutside = SubnetMatchBuilder.MatchNone("ip daddr", desired.ContainerSubnets);
        var rules = SubnetMatchBuilder
            .MatchAny("ip saddr", masqueraded)
            .Select(match => $"{match} {isOutside} ip daddr < 224.0.0.0 masquerade");
        table.AddBaseChain("outbound", "nat hook postrouting priority 110", rules);
    }

    private static void AddRejectRules(
        NftablesTable table,
        IEnumerable<(PortRoute First, int Last)> routes,
        IReadOnlyList<IPNetwork> containerSubnets
    )
    {
        var rules = BuildDnsExemptions(containerSubnets).ToList();
        foreach (var (route, last) in routes)
        {
            // Reject only new connections, because an outgoing connection of this host may use the same local port.
            var mode = route.Protocol == PortProtocol.Tcp ? "reject with tcp reset" : "reject";
            rules.Add($"ct state new {FormatMatch(route, last)} {mode}");
        }

        table.AddBaseChain("refuse", "filter hook input priority -10", rules);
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
}
