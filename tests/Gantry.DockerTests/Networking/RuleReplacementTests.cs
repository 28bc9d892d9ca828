using System.Net;
using Gantry.DockerTests.Testing;
using Gantry.Worker.Networking;

namespace Gantry.DockerTests.Networking;

/// <summary>Replaces the rules of a node under traffic, in network namespaces of the test's own.</summary>
public sealed class RuleReplacementTests
{
    // Each packet is dropped after it is counted, so the kernel treats the next one as a new connection.
    private const string Script = """
        nft -f - <<<"$1"
        nft 'table ip test { chain count {
          type filter hook prerouting priority 0; policy drop;
          ip daddr 10.255.0.1 counter; ip daddr 10.1.0.0/24 counter; }; }'
        timeout 50 unshare --net bash -ec "
          ip link add client type veth peer name node netns $$
          nsenter -n -t $$ sh -c 'ip address add 10.1.0.1/24 dev node; ip link set node up'
          ip address add 10.1.0.2/24 dev client; ip link set client up; ip route add default via 10.1.0.1
          exec dd if=/dev/zero bs=1 count=10M >/dev/udp/10.255.0.1/9" &
        until [[ "$(nft list table ip test)" =~ packets\ [1-9] ]]; do kill -0 $!; done
        for i in $(seq 100); do nft -f - <<<"$1"; done
        kill $! || true
        nft list table ip test
        """;

    [Fact]
    public async Task Every_connection_to_a_virtual_address_reaches_a_replica_while_the_rules_are_replaced()
    {
        var service = new ServiceVirtualAddress(
            IPAddress.Parse("10.255.0.1"),
            [IPAddress.Parse("10.1.0.3"), IPAddress.Parse("10.1.0.4")]
        );
        var desired = new DesiredNftablesRuleset([], [IPNetwork.Parse("10.1.0.0/24")])
        {
            Virtual = new ServiceVirtualAddresses([service], [("10.1.0.0/24", service.Address)]),
        };
        var rules = NftablesScriptBuilder.Write("gantry_test", desired, ["node"]);

        var counters = await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            ["unshare", "--net", "bash", "-ec", Script, "bash", rules]
        );

        Assert.Matches("10.1.0.0/24 counter packets [1-9]", counters);
        Assert.True(counters.Contains("10.255.0.1 counter packets 0 ", StringComparison.Ordinal), counters);
    }
}
