using System.Net;
using System.Net.Sockets;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Dns;

namespace Gantry.SimulatedTests.Network;

/// <summary>The DNS port that programs on a node's machine use.</summary>
public sealed class NodeDnsTests
{
    [Fact]
    public async Task A_node_answers_for_a_service_that_runs_only_on_other_nodes()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("far", "services: {web: {image: 'sim:stops-after-3s', deploy: {replicas: 2}}}");
        var node = cluster.AddMachine();
        node.Settings = node.Settings with { DnsListen = new IPEndPoint(IPAddress.Loopback, 0) };
        await cluster.JoinAsync(node);
        await cluster.AdvanceUntilAsync(() => node.Kernel.Dns?.Bound.Count > 0);
        using var client = new UdpClient();

        await client.SendAsync(
            DnsPackets.Question("web.far.gantry.internal"),
            node.Kernel.Dns!.Bound[0],
            TestContext.Current.CancellationToken
        );
        var reply = await client.ReceiveAsync(TestContext.Current.CancellationToken);

        Assert.Equal(2, DnsPackets.ReadReply(reply.Buffer).Answers.Count);
    }
}
