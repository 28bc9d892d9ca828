using System.Globalization;
using System.Net;
using Gantry.Testing;
using Gantry.Testing.Docker;
using Gantry.Wire;
using Gantry.Worker.Networking;
using Gantry.Worker.Networking.Mesh;

namespace Gantry.EngineTests.Networking;

/// <summary>Replaces the rules of a node under traffic, in network namespaces of the test's own.</summary>
[Trait(Tier.Name, Tier.System)]
public sealed class RuleReplacementTests
{
    // Each packet is dropped after it is counted, so the kernel treats the next one as a new connection.
    private const string Script = """
        rules=$1 destination=$2 expected=$3 there=${4:-$1} back=${5:-$1}
        echo 1 | tee /proc/sys/net/ipv4/ip_forward >/proc/sys/net/ipv6/conf/all/forwarding
        ip link add uplink up type veth peer name router; ip link set router up
        ip address add 192.0.2.1/24 dev uplink; ip route add default dev uplink; ip -6 route add default dev uplink
        nft -f - <<<"$rules"
        nft "table inet test {
          chain sent { type filter hook prerouting priority -400; udp dport 9 counter; };
          chain forwarded { type filter hook postrouting priority 200; udp dport 9 $expected counter; udp dport 9 drop; }; }"
        count() { nft list chain inet test "$1" | grep -oP 'packets \K\d+'; }
        timeout 50 unshare --net bash -ec "
          ip link add client type veth peer name node netns $$
          nsenter -n -t $$ sh -ec '
            ip address add 10.1.0.1/24 dev node; ip address add fd00::1/120 dev node nodad; ip link set node up'
          ip address add 10.1.0.2/24 dev client; ip address add fd00::2/120 dev client nodad; ip link set client up
          ip route add default via 10.1.0.1; ip route add default via fd00::1
          exec dd if=/dev/zero bs=1 count=10M >/dev/udp/$destination/9" &
        until (($(count sent) > 0)); do kill -0 $!; done
        for i in $(seq 50); do nft -f - <<<"$there"; nft -f - <<<"$back"; done
        kill $! || true
        wait
        echo "$(count sent) $(count forwarded)"
        """;

    private const string Table = "gantry_test";

    private static readonly IPAddress Client = IPAddress.Parse("10.1.0.2");
    private static readonly IPAddress Server = IPAddress.Parse("10.2.0.2");
    private static readonly IPNetwork ClientSubnet = IPNetwork.Parse("10.1.0.0/24");
    private static readonly IPNetwork ServerSubnet = IPNetwork.Parse("10.2.0.0/24");
    private static readonly IPNetwork OtherSubnet = IPNetwork.Parse("10.3.0.0/24");
    private static readonly DesiredNftablesRuleset Ruleset = new([], [ClientSubnet, OtherSubnet]);

    [Fact]
    public Task Every_connection_to_a_virtual_address_reaches_a_replica()
    {
        var service = new ServiceVirtualAddress(Server, [IPAddress.Parse("10.3.0.3"), IPAddress.Parse("10.3.0.4")]);
        var desired = Ruleset with { Virtual = new ServiceVirtualAddresses([service], [($"{ClientSubnet}", Server)]) };

        return AssertAllForwardedAsync(desired, $"ip daddr {OtherSubnet} ip saddr 192.0.2.1");
    }

    [Fact]
    public async Task Every_connection_reaches_a_replica_while_single_chains_and_elements_change()
    {
        var one = BuildTable(replicas: [3, 4], others: 2);
        var other = BuildTable(replicas: [4, 5, 6], others: 5);

        var (sent, forwarded) = await CountAsync(
            one.FormatReplacement(),
            $"{Server}",
            $"ip daddr {OtherSubnet} ip saddr 192.0.2.1",
            other.FormatChanges(one),
            one.FormatChanges(other)
        );

        Assert.Equal(sent, forwarded);
    }

    [Fact]
    public async Task Changes_give_the_kernel_the_same_table_as_a_replacement()
    {
        var everything = Ruleset with
        {
            Routes = [new PortRoute(null, 8080, PortProtocol.Tcp, [new(Client, 80), new(Server, 80)])],
            Mesh = CreateMesh(own: ServerSubnet, other: ClientSubnet),
            Closed = [new InternalNetworkSubnets(ClientSubnet, [$"{ClientSubnet}"])],
            Bridges = [new BridgeSubnet(ClientSubnet, IsIsolated: true, IsMasqueraded: true)],
        };
        NftablesTable[] tables =
        [
            NftablesScriptBuilder.Build(Table, Ruleset, []),
            NftablesScriptBuilder.Build(Table, everything, ["node", "uplink"]),
            BuildTable(replicas: [3, 4], others: 5),
            BuildTable(replicas: [], others: 2),
        ];

        foreach (var before in tables)
        {
            foreach (var after in tables)
            {
                var changed = await ListAsync(before.FormatReplacement(), after.FormatChanges(before));
                var replaced = await ListAsync(after.FormatReplacement());
                Assert.True(NftablesListingParser.AreEquivalent(replaced, changed), $"{replaced}\n{changed}");
            }
        }

        static Task<string> ListAsync(params string[] scripts) =>
            HostTool.RunAsync(
                TestContext.Current.CancellationToken,
                [
                    "unshare",
                    "--net",
                    "bash",
                    "-ec",
                    $"for s; do nft -f - <<<$s; done; nft -j list table ip {Table}",
                    "bash",
                    .. scripts,
                ]
            );
    }

    [Fact]
    public Task Every_connection_to_the_outside_is_masqueraded()
    {
        var bridges = Ruleset.ContainerSubnets.Select(s => new BridgeSubnet(s, IsIsolated: true, IsMasqueraded: true));

        return AssertAllForwardedAsync(Ruleset with { Bridges = [.. bridges] }, "ip saddr 192.0.2.1");
    }

    [Fact]
    public Task Every_connection_from_the_same_network_on_another_node_is_accepted()
    {
        var mesh = CreateMesh(own: ServerSubnet, other: ClientSubnet) with
        {
            Allowed = [(ClientSubnet, ServerSubnet), (OtherSubnet, ServerSubnet)],
        };

        return AssertAllForwardedAsync(Ruleset with { Mesh = mesh }, $"ct mark {NftablesScriptBuilder.Mark}");
    }

    [Fact]
    public async Task No_connection_from_another_network_is_accepted()
    {
        var mesh = CreateMesh(own: ServerSubnet, other: ClientSubnet) with { Allowed = [(OtherSubnet, ServerSubnet)] };

        var (_, forwarded) = await CountAsync(BuildScript(Ruleset with { Mesh = mesh }), $"{Server}");

        Assert.Equal(0, forwarded);
    }

    [Fact]
    public Task Every_connection_to_another_node_has_its_source_on_the_destination_network()
    {
        var source = IPAddress.Parse("10.1.0.200");
        var mesh = CreateMesh(own: ClientSubnet, other: ServerSubnet) with
        {
            Sources = [(Client, ServerSubnet, source), (Client, OtherSubnet, source)],
        };

        return AssertAllForwardedAsync(Ruleset with { Mesh = mesh }, $"ip saddr {source}");
    }

    [Fact]
    public Task Every_connection_within_an_internal_network_is_accepted()
    {
        var network = new InternalNetworkSubnets(ClientSubnet, [$"{ClientSubnet}", $"{ServerSubnet}", "10.4.0.0/28"]);

        return AssertAllForwardedAsync(Ruleset with { Closed = [network] });
    }

    [Fact]
    public Task Every_connection_through_an_exit_of_an_internal_network_is_accepted()
    {
        var network = new InternalNetworkSubnets(ClientSubnet, [$"{ClientSubnet}"]) { Exits = [(Client, "0.0.0.0/0")] };

        return AssertAllForwardedAsync(Ruleset with { Closed = [network] });
    }

    [Fact]
    public async Task Every_connection_within_an_internal_IPv6_network_is_accepted()
    {
        var node = CreateNode(ServerSubnet);
        var network = new Ipv6Network(IPNetwork.Parse("fd00::/64"), ClientSubnet, [])
        {
            Exits = [],
            Remote = [(IPNetwork.Parse("fd00::200/123"), node), (IPNetwork.Parse("fd00::300/123"), node)],
        };
        var rules = new DesiredIpv6Networks([network], null).BuildScript(Table);

        var (sent, forwarded) = await CountAsync(rules, "fd00::202");

        Assert.Equal(sent, forwarded);
    }

    /// <param name="replicas">The last bytes of the addresses behind <see cref="Server"/>.</param>
    /// <param name="others">The number of other virtual addresses.</param>
    private static NftablesTable BuildTable(int[] replicas, int others)
    {
        List<ServiceVirtualAddress> services =
        [
            new(Server, [.. replicas.Select(replica => IPAddress.Parse($"10.3.0.{replica}"))]),
            .. Enumerable
                .Range(1, others)
                .Select(other => new ServiceVirtualAddress(IPAddress.Parse($"10.2.1.{other}"), [Client])),
        ];
        var addresses = new ServiceVirtualAddresses(
            services,
            [.. services.Select(service => ($"{ClientSubnet}", service.Address))]
        );
        return NftablesScriptBuilder.Build(Table, Ruleset with { Virtual = addresses }, ["node"]);
    }

    private static MeshFirewallRules CreateMesh(IPNetwork own, IPNetwork other) =>
        new(
            new MeshConfig(own, ["10.4.0.0/28"], IsEncrypted: false, [CreateNode(other), CreateNode(OtherSubnet)]),
            "uplink",
            [],
            []
        );

    private static MeshNode CreateNode(IPNetwork range) => new(default, "other", "192.0.2.2", $"{range}");

    private static string BuildScript(DesiredNftablesRuleset desired) =>
        NftablesScriptBuilder.Build(Table, desired, ["node"]).FormatReplacement();

    private static async Task AssertAllForwardedAsync(DesiredNftablesRuleset desired, string expected = "")
    {
        var (sent, forwarded) = await CountAsync(BuildScript(desired), $"{Server}", expected);
        Assert.Equal(sent, forwarded);
    }

    /// <param name="expected">An nftables match. Other packets do not count as forwarded.</param>
    /// <param name="changes">Two scripts to apply in turn. By default, the rules replace themselves.</param>
    private static async Task<(int Sent, int Forwarded)> CountAsync(
        string rules,
        string destination,
        string expected = "",
        params string[] changes
    )
    {
        var output = await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            ["unshare", "--net", "bash", "-ec", Script, "bash", rules, destination, expected, .. changes]
        );
        var counts = output.Split(' ').Select(count => int.Parse(count, CultureInfo.InvariantCulture)).ToList();
        return (counts[0], counts[1]);
    }
}
