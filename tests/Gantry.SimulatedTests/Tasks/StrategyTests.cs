using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>The scheduling strategy of a cluster, over several services and commands.</summary>
public sealed class StrategyTests
{
    [Fact]
    public async Task Round_robin_gives_single_tasks_to_the_nodes_in_turn_also_after_removals_and_a_restart()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("cluster update --strategy roundrobin");
        var nodes = new List<string>();

        for (var i = 0; i < 5; i++)
        {
            await cluster.DeployAsync($"s{i}", "services: {web: {image: 'sim:runs'}}");
            nodes.Add(Assert.Single(cluster.RunningContainers($"s{i}_web")).Node.Name);
            await cluster.RunAsync($"stack rm s{i} --yes");
            if (i != 1)
                continue;
            await cluster["one"].StopAsync();
            await cluster["one"].StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        }

        Assert.Equal(["one", "three", "two", "one", "three"], nodes);
    }

    [Fact]
    public async Task Round_robin_continues_from_one_service_of_a_stack_to_the_next()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("cluster update --strategy roundrobin");

        await cluster.DeployAsync(
            "shop",
            "services: {a: {image: 'sim:runs'}, b: {image: 'sim:runs'}, c: {image: 'sim:runs'}}"
        );

        Assert.Equal(
            ["one", "three", "two"],
            cluster.RunningContainers().Select(container => container.Node.Name).Order()
        );
    }
}
