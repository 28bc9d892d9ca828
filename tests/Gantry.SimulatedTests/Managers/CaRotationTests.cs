using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary><c>gantry ca rotate</c> under running tasks.</summary>
public sealed class CaRotationTests
{
    [Fact]
    public async Task A_node_that_was_cut_off_adopts_the_new_CA_when_it_returns_and_no_container_is_touched()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4);
        await cluster.RunAsync("cluster update --down-after 10m");
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs', deploy: {replicas: 8}}}");
        var first = (await cluster.GetAsync<CaItem>("ca inspect")).Fingerprint;
        cluster.History.Clear();

        cluster["two"].Disconnect();
        var waited = await cluster.RunAsync("ca rotate --timeout 10s", ExitCode.TimedOut);

        Assert.Contains("two: ", waited.Error, StringComparison.Ordinal);
        var rotating = await cluster.GetAsync<CaItem>("ca inspect");
        Assert.Equal((2, "two"), (rotating.Rotation!.Following, Assert.Single(rotating.Rotation.Missing).Name));
        Assert.NotEqual(first, rotating.Fingerprint);
        cluster["two"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Null((await cluster.GetAsync<CaItem>("ca inspect")).Rotation);

        // The token of the first start stays in unit files, and names the CA that was removed.
        cluster["three"].Kill();
        await cluster["three"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.All(await cluster.ListAsync<NodeItem>("node ls"), node => Assert.Equal(NodeState.Ready, node.State));
        Assert.DoesNotContain(
            "Connection to the manager lost",
            string.Concat([.. cluster["three"].Log, .. cluster["four"].Log]),
            StringComparison.Ordinal
        );
        Assert.Empty(cluster.History);
    }
}
