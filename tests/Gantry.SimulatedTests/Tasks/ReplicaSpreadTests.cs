using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>Replicas that have come together on one node.</summary>
public sealed class ReplicaSpreadTests
{
    [Theory]
    [InlineData("rebalance", "")]
    [InlineData("rebalance", "volumes: ['/var/log/shop:/log']")]
    [InlineData("service restart shop_web", "")]
    [InlineData("service update shop_web --image sim:v2", "x-gantry: {release: {strategy: blue-green}}")]
    public async Task Replicas_that_share_a_node_after_a_reboot_are_a_condition_until_they_are_spread(
        string command,
        string keys
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Compose(keys));
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["node_down two Unreachable"], await cluster.ListConditionsAsync());

        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Equal(["replicas_not_spread shop_web SingleNode"], await cluster.ListConditionsAsync());

        await cluster.RunAsync(command);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(["one", "two"], cluster.RunningContainers().Select(container => container.Node.Name));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("volumes: ['/srv/uploads:/d']")]
    [InlineData("x-gantry: {strategy: binpack}")]
    [InlineData("x-gantry: {prefer: [{constraint: node.name == one, weight: 50}]}")]
    public async Task Replicas_that_have_a_reason_to_share_a_node_stay_without_a_condition(string keys)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(keys));
        await cluster.JoinAsync(cluster.AddMachine());

        await cluster.RunAsync("service restart shop_web");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["one", "one"], cluster.RunningContainers().Select(container => container.Node.Name));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Replicas_that_stay_on_one_node_are_notified_and_explained()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("shop", Compose(""));
        var before = cluster.ListContainerIds();

        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(4));

        Assert.Equal(["replicas_not_spread shop_web"], alerts.Keys);
        Assert.Contains("gantry rebalance", (await cluster.RunAsync("explain shop_web")).Out, StringComparison.Ordinal);
        Assert.Equal(before, cluster.ListContainerIds());
    }

    private static string Compose(string keys) => $"services:\n  web:\n    image: sim:v1\n    scale: 2\n    {keys}";
}
