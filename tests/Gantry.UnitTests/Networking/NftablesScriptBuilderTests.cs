using System.Net;
using Gantry.Model.Networks;
using Gantry.Wire;
using Gantry.Worker.Dns;
using Gantry.Worker.Networking;

namespace Gantry.UnitTests.Networking;

public sealed class NftablesScriptBuilderTests
{
    private static readonly PortRoute Web = Route(null, 8080, PortProtocol.Tcp, "10.1.0.3:80", "10.1.0.2:80");
    private static readonly PortRoute LocalWeb = Route("127.0.0.1", 8080, PortProtocol.Tcp);
    private static readonly PortRoute Names = Route(null, 5353, PortProtocol.Udp, "10.1.0.4:53");
    private static readonly PortRoute Idle = Route(null, 9000, PortProtocol.Udp);

    /// <summary>
    /// The engine gives a container its default route by the networks' names, and "back" comes before "front".
    /// </summary>
    [Theory]
    [InlineData(false, "ip saddr == 10.1.0.2/32 ip daddr == 0.0.0.0/0 accept")]
    [InlineData(
        true,
        "ip saddr == 10.1.0.2/32 ip daddr & 255.255.255.128 == { 10.2.0.0, 10.2.64.0 } accept",
        "ip saddr == 10.2.0.2/32 ip daddr == 10.1.0.0/25 accept"
    )]
    public void A_container_on_an_internal_network_reaches_what_its_other_networks_reach(
        bool isOtherInternal,
        params string[] exits
    )
    {
        ServiceNetworkEndpoints app = new("shop", "app", [], []),
            db = new("shop", "db", [], []);
        AssignedNetwork[] networks =
        [
            new(new NetworkSpec("back") { Internal = true }, "shop", "10.1.0.0/25", [app]),
            new(new NetworkSpec("front") { Internal = isOtherInternal }, "shop", "10.2.0.0/25", [app])
            {
                Parts = ["10.2.0.0/25", "10.2.64.0/25"],
            },
            new(new NetworkSpec("vault") { Internal = true }, "shop", "10.3.0.0/25", [db]),
        ];
        DnsClientContainer[] clients =
        [
            new([IPAddress.Parse("10.1.0.2"), IPAddress.Parse("10.2.0.2")], ["back", "front"]),
            new([IPAddress.Parse("10.1.0.3")], ["back"]),
        ];

        var script = NftablesScriptBuilder
            .Build(
                "gantry_x",
                new DesiredNftablesRuleset([], []) { Closed = InternalNetworkSubnets.Build(networks, clients) },
                []
            )
            .FormatReplacement();

        var rules = script.Split('\n', StringSplitOptions.TrimEntries);
        Assert.Equal(exits, rules.Where(rule => rule.EndsWith(" accept", StringComparison.Ordinal)));
        Assert.Contains(
            "ip saddr 10.1.0.0/25 ip daddr != 10.1.0.0/25 ct direction original drop",
            script,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "ip saddr 10.3.0.0/25 ip daddr != 10.3.0.0/25 ct direction original reject",
            script,
            StringComparison.Ordinal
        );
    }

    /// <summary>While the table is replaced, its maps are empty for packets that are inside it.</summary>
    [Fact]
    public void A_virtual_address_leads_to_a_replica_without_any_map()
    {
        var address = IPAddress.Parse("10.255.0.1");
        var service = new ServiceVirtualAddress(address, [IPAddress.Parse("10.1.0.2"), IPAddress.Parse("10.1.0.3")]);
        var desired = new DesiredNftablesRuleset([], [])
        {
            Virtual = new ServiceVirtualAddresses([service], [("10.1.0.0/25", address)]),
        };

        var rules = NftablesScriptBuilder
            .Build("gantry_x", desired, [])
            .FormatReplacement()
            .Split('\n')
            .Where(rule => !rule.Contains("map ", StringComparison.Ordinal));

        Assert.Contains("    ip daddr 10.255.0.1 goto to_10_255_0_1", rules);
        Assert.EndsWith("dnat to 10.1.0.2", rules.SkipWhile(rule => rule != "  chain to_10_255_0_1 {").ElementAt(1));
    }

    [Fact]
    public void The_whole_table_is_replaced_by_one_script()
    {
        const string Expected = """
            add table ip gantry_x
            delete table ip gantry_x
            table ip gantry_x {
              set bridges {
                type ifname;
                elements = { "br-a", "br-b" }
              }
              chain guard {
                type filter hook prerouting priority -300; policy accept;
                iifname @bridges ip daddr 127.0.0.0/8 drop
                iifname @bridges ip saddr 127.0.0.0/8 drop
              }
              chain tcp_8080_127_0_0_1 {
              }
              chain tcp_8080 {
                meta l4proto tcp ct mark set ct mark or 0x10000000 dnat ip to numgen inc mod 2 map { 0 : 10.1.0.2 . 80, 1 : 10.1.0.3 . 80 }
                meta l4proto tcp ct mark set ct mark or 0x10000000 dnat ip to 10.1.0.2:80
              }
              chain udp_5353 {
                meta l4proto udp ct mark set ct mark or 0x10000000 dnat ip to 10.1.0.4:53
              }
              chain udp_9000 {
              }
              chain ports {
                ip daddr & 255.255.255.128 == { 10.1.0.0, 10.2.0.0 } meta l4proto { tcp, udp } th dport 53 return
                ip daddr 127.0.0.1 tcp dport 8080 goto tcp_8080_127_0_0_1
                tcp dport 8080 goto tcp_8080
                udp dport 5353 goto udp_5353
                udp dport 9000 goto udp_9000
              }
              chain prerouting {
                type nat hook prerouting priority -110; policy accept;
                fib daddr type local jump ports
              }
              chain output {
                type nat hook output priority -110; policy accept;
                fib daddr type local jump ports
              }
              chain postrouting {
                type nat hook postrouting priority 90; policy accept;
                ct mark and 0x10000000 == 0x10000000 ct status dnat ip saddr 127.0.0.0/8 masquerade
                ct mark and 0x10000000 == 0x10000000 ct status dnat ip saddr & 255.255.255.128 == { 10.1.0.0, 10.2.0.0 } masquerade
              }
              chain refuse {
                type filter hook input priority -10; policy accept;
                ip daddr & 255.255.255.128 == { 10.1.0.0, 10.2.0.0 } meta l4proto { tcp, udp } th dport 53 return
                ct state new ip daddr 127.0.0.1 tcp dport 8080 reject with tcp reset
                ct state new udp dport 9000 reject
              }
              chain dns_retry {
                type filter hook output priority -10; policy accept;
                icmp type destination-unreachable icmp code port-unreachable ct original protocol udp ct original proto-dst 53 ip saddr & 255.255.255.128 == { 10.1.0.0, 10.2.0.0 } drop
              }
            }

            """;

        Assert.Equal(Expected, Write(["br-b", "br-a"], Idle, Web, Names, LocalWeb));
    }

    [Fact]
    public void A_changed_replica_changes_only_the_chain_of_its_port()
    {
        var before = NftablesScriptBuilder.Build("gantry_x", new([Web, Names, Idle], []), []);
        var after = NftablesScriptBuilder.Build(
            "gantry_x",
            new([Web with { Backends = [Web.Backends[0]] }, Names, Idle], []),
            []
        );

        Assert.Equal(
            """
            flush chain ip gantry_x tcp_8080
            add rule ip gantry_x tcp_8080 meta l4proto tcp ct mark set ct mark or 0x10000000 dnat ip to 10.1.0.3:80

            """,
            after.FormatChanges(before)
        );
    }

    [Fact]
    public void The_order_of_routes_backends_and_bridges_does_not_matter() =>
        Assert.Equal(
            Write(["br-a", "br-b"], Web, Idle),
            Write(["br-b", "br-a"], Idle, Web with { Backends = [.. Web.Backends.Reverse()] })
        );

    [Fact]
    public void A_set_without_elements_is_legal() =>
        Assert.DoesNotContain(
            "elements",
            NftablesScriptBuilder.Build("gantry_x", new DesiredNftablesRuleset([], []), []).FormatReplacement(),
            StringComparison.Ordinal
        );

    [Fact]
    public void One_port_routed_twice_is_refused_by_name()
    {
        var error = Assert.Throws<ArgumentException>(() => Write([], Web, Web with { Backends = [] }));

        Assert.Matches("8080/tcp .*two routes", error.Message);
    }

    [Theory]
    [InlineData("::1", 80, "10.1.0.2:80")]
    [InlineData(null, 80, "[fd00::2]:80")]
    [InlineData(null, 0, "10.1.0.2:80")]
    [InlineData(null, 80, "10.1.0.2:0")]
    public void Rules_that_the_kernel_cannot_apply_are_refused(string? hostIp, int port, string backend) =>
        Assert.Throws<ArgumentException>(() => Write([], Route(hostIp, port, PortProtocol.Sctp, backend)));

    [Fact]
    public void An_SCTP_port_routes_to_its_backends_or_rejects_without_a_reset_if_it_has_none()
    {
        var script = Write(
            [],
            Route(null, 5000, PortProtocol.Sctp, "10.1.0.2:5001"),
            Route(null, 5002, PortProtocol.Sctp)
        );

        Assert.Contains("    sctp dport 5000 goto sctp_5000\n", script, StringComparison.Ordinal);
        Assert.Contains("dnat ip to 10.1.0.2:5001\n", script, StringComparison.Ordinal);
        Assert.Contains("  chain sctp_5002 {\n  }\n", script, StringComparison.Ordinal);
        Assert.Contains("    ct state new sctp dport 5002 reject\n", script, StringComparison.Ordinal);
    }

    private static string Write(IReadOnlyList<string> bridges, params PortRoute[] routes) =>
        NftablesScriptBuilder
            .Build(
                "gantry_x",
                new DesiredNftablesRuleset(routes, [IPNetwork.Parse("10.2.0.0/25"), IPNetwork.Parse("10.1.0.0/25")]),
                bridges
            )
            .FormatReplacement();

    /// <summary>moby#35321.</summary>
    [Fact]
    public void A_long_range_of_ports_is_one_rule()
    {
        PortRoute[] routes =
        [
            .. Enumerable
                .Range(10_000, 10_001)
                .Select(port => Route(null, port, PortProtocol.Udp, $"10.1.0.3:{port}", $"10.1.0.2:{port}")),
            Route(null, 20_001, PortProtocol.Udp, "10.1.0.2:80", "10.1.0.3:80"),
            .. Enumerable.Range(30_000, 100).Select(port => Route(null, port, PortProtocol.Udp)),
        ];

        var rules = NftablesScriptBuilder
            .Build("gantry_x", new DesiredNftablesRuleset(routes, []), [])
            .FormatReplacement()
            .Split('\n', StringSplitOptions.TrimEntries);

        string[] expected =
        [
            "meta l4proto udp ct mark set ct mark or 0x10000000 dnat ip to numgen inc mod 2 map { 0 : 10.1.0.2, 1 : 10.1.0.3 }",
            "meta l4proto udp ct mark set ct mark or 0x10000000 dnat ip to 10.1.0.2",
            "meta l4proto udp ct mark set ct mark or 0x10000000 dnat ip to numgen inc mod 2 map { 0 : 10.1.0.2 . 80, 1 : 10.1.0.3 . 80 }",
            "meta l4proto udp ct mark set ct mark or 0x10000000 dnat ip to 10.1.0.2:80",
            "udp dport 10000-20000 goto udp_10000",
            "udp dport 20001 goto udp_20001",
            "udp dport 30000-30099 goto udp_30000",
            "ct state new udp dport 30000-30099 reject",
        ];
        Assert.Equal(expected, rules.Where(rule => rule.Contains("udp ", StringComparison.Ordinal)));
    }

    private static PortRoute Route(string? hostIp, int port, PortProtocol protocol, params string[] backends) =>
        new(hostIp is null ? null : IPAddress.Parse(hostIp), port, protocol, [.. backends.Select(IPEndPoint.Parse)]);
}
