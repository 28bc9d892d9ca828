using System.Net;
using Gantry.Testing.Docker;
using Gantry.Worker.Networking;

namespace Gantry.EngineTests.Networking;

/// <summary>Filters a port in network namespaces of the test's own.</summary>
public sealed class PortFilterTests
{
    // Nothing listens, so the kernel resets an accepted connection too. A later chain counts the packets that the filter lets pass.
    private const string Script = """
        ip link set lo up
        nft 'table inet test { chain passed { type filter hook input priority 100; tcp dport 4003 counter; }; }'
        exec {client}< <(exec unshare --net sh -c 'echo; exec sleep 60')
        pid=$!; read -r -u $client; trap 'kill $pid' EXIT
        ip link add node type veth peer name client netns $pid
        ip address add 10.1.0.1/24 dev node; ip address add fd00::1/120 dev node nodad; ip link set node up
        nsenter -n -t $pid sh -ec '
          ip address add 10.1.0.2/24 dev client; ip address add fd00::2/120 dev client nodad; ip link set client up'
        count() { nft list chain inet test passed | grep -oP 'packets \K\d+'; }
        connect() {
          before=$(count)
          answer=$(nsenter -n -t $1 timeout 20 bash -c ": </dev/tcp/$2/4003" 2>&1) || true
          [[ $answer == *refused* ]] || echo -n 'unanswered '
          (($(count) > before)) && echo -n 'open ' || echo -n 'closed '
        }
        for rules in "$@"; do nft -f - <<<"$rules"; done
        connect $pid 10.1.0.1; connect $pid fd00::1; connect $$ 10.1.0.1
        """;

    /// <param name="clients">Null removes the filter.</param>
    /// <param name="expected">For another machine over IPv4 and IPv6, and for this machine.</param>
    [Theory]
    [InlineData("0.0.0.0", "", "closed closed open")]
    [InlineData("0.0.0.0", "10.1.0.3 fd00::3 fe80::1%1", "closed closed open")]
    [InlineData("0.0.0.0", "10.1.0.2 10.1.0.3", "open closed open")]
    [InlineData("::", "fd00::2", "closed open open")]
    [InlineData("10.1.0.1", "", "closed open open")]
    [InlineData("0.0.0.0", null, "open open open")]
    public async Task Only_its_clients_reach_a_port(string address, string? clients, string expected)
    {
        var listener = new IPEndPoint(IPAddress.Parse(address), 4003);
        var addresses = clients?.Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(IPAddress.Parse).ToList();
        string[] scripts = [PortFilterScript.Format(listener, []), PortFilterScript.Format(listener, addresses)];

        var output = await HostTool.RunAsync(
            TestContext.Current.CancellationToken,
            ["unshare", "--net", "bash", "-ec", Script, "bash", .. scripts]
        );

        Assert.Equal(expected, output.Trim());
    }
}
