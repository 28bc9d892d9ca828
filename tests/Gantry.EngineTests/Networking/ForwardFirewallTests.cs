using Gantry.Host.Files;
using Gantry.Testing.Docker;
using Gantry.Worker.Networking;

namespace Gantry.EngineTests.Networking;

/// <summary>
/// Connections through a node whose administrator filters in DOCKER-USER as ufw-docker does: private sources return to
/// the engine's rules, and others are blocked unless a rule allows their port.
/// </summary>
public sealed class ForwardFirewallTests : IAsyncLifetime
{
    private const string Peer = "10.129.0.2";
    private const string Stranger = "203.0.113.2";
    private const int ClosedPort = 5432;
    private const int OpenPort = 80;
    private const int ForeignPort = 9000;

    private readonly WorkFolder _folder = new("forward");

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    private string Node => Path.GetFileName(_folder.FullPath);

    private string Tool => _folder.GetPath("iptables");

    // The rules reject instead of dropping, so that the test need not wait for silence.
    public async ValueTask InitializeAsync()
    {
        _folder.Write("iptables", $"#!/bin/sh\nexec ip netns exec {Node} iptables \"$@\"\n");
        await RunAsync(
            $"""
            chmod +x {Tool}
            for name in {Node} {Node}-client {Node}-container; do ip netns add $name; done
            ip -n {Node} link add outside up type veth peer eth0 netns {Node}-client
            ip -n {Node} link add inside up type veth peer eth0 netns {Node}-container
            ip -n {Node} address add 10.129.0.1/24 dev outside; ip -n {Node} address add 203.0.113.1/24 dev outside
            ip -n {Node} address add 10.128.0.1/24 dev inside
            ip -n {Node}-client address add {Peer}/24 dev eth0; ip -n {Node}-client address add {Stranger}/24 dev eth0
            ip -n {Node}-container address add 10.128.0.2/24 dev eth0
            ip -n {Node}-client link set eth0 up; ip -n {Node}-container link set eth0 up
            ip -n {Node}-container route add default via 10.128.0.1
            ip netns exec {Node} sh -c 'cd /proc/sys/net/ipv4; echo 1 >ip_forward; echo 0 >icmp_ratemask'

            {Tool} -t mangle -A PREROUTING -p tcp -m multiport --dports {OpenPort},{ClosedPort} -j CONNMARK --set-mark {NftablesScriptBuilder.Mark}
            {Tool} -N DOCKER-USER; {Tool} -N DOCKER-FORWARD
            {Tool} -A FORWARD -j DOCKER-USER; {Tool} -A FORWARD -j DOCKER-FORWARD
            {Tool} -A DOCKER-FORWARD -j REJECT --reject-with icmp-host-prohibited
            {Tool} -A DOCKER-USER -p tcp --dport {OpenPort} -j ACCEPT
            {Tool} -A DOCKER-USER -m conntrack --ctstate ESTABLISHED -j RETURN
            {Tool} -A DOCKER-USER -s 10.0.0.0/8 -j RETURN
            {Tool} -A DOCKER-USER -d 10.0.0.0/8 -m conntrack --ctstate NEW -j REJECT --reject-with icmp-host-prohibited
            {Tool} -A DOCKER-USER -j RETURN
            """
        );
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var name in (string[])[Node, $"{Node}-client", $"{Node}-container"])
            await HostTool.TryRunAsync(CancellationToken.None, "ip", "netns", "del", name);
        _folder.Dispose();
    }

    [Theory]
    [InlineData("true")]
    // The engine restarts, and puts its rules first.
    [InlineData("for chain in DOCKER-FORWARD DOCKER-USER; do $0 -D FORWARD -j $chain; $0 -I FORWARD -j $chain; done")]
    // A script of the administrator appends both calls.
    [InlineData("for chain in DOCKER-USER DOCKER-FORWARD; do $0 -D FORWARD -j $chain; $0 -A FORWARD -j $chain; done")]
    public async Task Other_nodes_reach_a_container_and_closed_ports_stay_closed(string change)
    {
        var rules = new IptablesForwardRules("ours", Tool);
        await rules.EnsureAsync(Ct);
        await RunAsync(change);

        await rules.EnsureAsync(Ct);

        Assert.True(await ReachesAsync(Peer, ClosedPort));
        Assert.True(await ReachesAsync(Stranger, OpenPort));
        Assert.False(await ReachesAsync(Stranger, ClosedPort));
        Assert.False(await ReachesAsync(Peer, ForeignPort));
        Assert.False(await rules.EnsureAsync(Ct));
        await rules.RemoveAsync(Ct);
        Assert.DoesNotContain("ours", await RunAsync("$0 -S"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_rule_that_is_appended_behind_ours_closes_its_port()
    {
        var rules = new IptablesForwardRules("ours", Tool);
        await RunAsync("$0 -F DOCKER-USER");
        await rules.EnsureAsync(Ct);
        await RunAsync($"$0 -A DOCKER-USER -p tcp --dport {ClosedPort} -j REJECT --reject-with icmp-host-prohibited");

        await rules.EnsureAsync(Ct);

        Assert.False(await ReachesAsync(Stranger, ClosedPort));
        Assert.True(await ReachesAsync(Stranger, OpenPort));
        Assert.False(await rules.EnsureAsync(Ct));
    }

    // Nothing listens in the container, so a refusal is its own answer, after a way there and back.
    private async Task<bool> ReachesAsync(string source, int port)
    {
        var answer = await RunAsync(
            $"""
            ip -n {Node}-client route replace default via 10.129.0.1 src {source}
            ip netns exec {Node}-client timeout 5 env LC_ALL=C bash -c ': </dev/tcp/10.128.0.2/{port}' 2>&1 || true
            """
        );
        return answer.Contains("Connection refused", StringComparison.Ordinal);
    }

    /// <param name="script">Has the node's iptables in <c>$0</c>.</param>
    private Task<string> RunAsync(string script) => HostTool.RunAsync(Ct, "sh", "-ec", script, Tool);
}
