using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>After any fault of a node, each slot runs once, where the manager says, and no one-off task has run again.</summary>
public sealed class NodeReplacementTests
{
    private const string Shop = """
        services:
          web: {image: 'sim:runs', deploy: {replicas: 3}}
          once: {image: 'sim:exit-0-after-15s', restart: 'no', deploy: {replicas: 3}}
        """;

    public enum Fault
    {
        LinkToManagerIsCut,
        PowerIsLost,
        EngineDies,
        EngineHangs,
        GantryDies,
    }

    [Theory]
    [InlineData(Fault.LinkToManagerIsCut)]
    [InlineData(Fault.PowerIsLost)]
    [InlineData(Fault.EngineDies)]
    [InlineData(Fault.EngineHangs)]
    [InlineData(Fault.GantryDies)]
    public async Task A_long_fault_moves_only_the_task_of_its_node(Fault fault)
    {
        await using var cluster = await StartAsync();
        var victim = cluster["two"];
        var staying = ListOthers().ConvertAll(container => container.Id);
        cluster.Stepped += () => Assert.Empty(staying.Except(cluster.ListContainerIds()));

        Begin(fault, victim, cluster);
        await cluster.AdvanceUntilAsync(() => ListOthers().Count == 3);
        await EndAsync(victim, cluster);

        await AssertSettlesAsync(cluster);
        Assert.Equal(3, ListOthers().Count);

        List<TestContainer> ListOthers() =>
            cluster.RunningContainers("shop_web").FindAll(container => container.Node != victim);
    }

    [Theory]
    [InlineData(Fault.GantryDies, "two", 4, 0)]
    [InlineData(Fault.GantryDies, "one", 15, 0)]
    [InlineData(Fault.PowerIsLost, "two", 0, 1)]
    public async Task A_short_fault_replaces_only_the_containers_that_it_has_stopped(
        Fault fault,
        string node,
        int seconds,
        int replaced
    )
    {
        await using var cluster = await StartAsync();

        Begin(fault, cluster[node], cluster);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
        await EndAsync(cluster[node], cluster);

        await AssertSettlesAsync(cluster);
        Assert.Equal(replaced, CountStarts(cluster, "shop_web"));
    }

    [Fact]
    public async Task A_node_whose_link_comes_and_goes_loses_its_task_once_and_gets_no_new_one()
    {
        await using var cluster = await StartAsync();

        foreach (var seconds in (int[])[2, 9, 5, 9])
        {
            cluster["two"].Disconnect();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds));
            cluster["two"].Reconnect();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }

        Assert.Contains(
            "no new tasks",
            (await cluster.GetAsync<NodeItem>("node inspect two")).Problem,
            StringComparison.Ordinal
        );
        await AssertSettlesAsync(cluster);
        Assert.Equal(1, CountStarts(cluster, "shop_web"));
    }

    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);
        Assert.Equal(3, cluster.RunningContainers("shop_once").Count);
        cluster.History.Clear();
        return cluster;
    }

    private static void Begin(Fault fault, TestNode node, TestCluster cluster)
    {
        Action begin = fault switch
        {
            Fault.LinkToManagerIsCut => () => node.Disconnect(cluster["one"]),
            Fault.PowerIsLost => node.PowerOff,
            Fault.EngineDies => () => node.Engine.GoDown(withContainers: true),
            Fault.EngineHangs => node.Engine.Gate.Hang,
            Fault.GantryDies => node.Kill,
            _ => throw new ArgumentOutOfRangeException(nameof(fault)),
        };
        begin();
    }

    private static async Task EndAsync(TestNode node, TestCluster cluster)
    {
        node.Reconnect(cluster["one"]);
        node.Engine.Gate.Resume();
        if (!node.IsRunning)
            await node.StartAsync();
        if (node.Engine.Gate.IsDown)
            node.Engine.ComeUp();
    }

    private static int CountStarts(TestCluster cluster, string service) =>
        cluster.History.Count(container => container.IsRunning && container.Service == service);

    private static async Task AssertSettlesAsync(TestCluster cluster)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        var running = cluster.RunningContainers("shop_web");
        var shown = (await cluster.ListAsync<TaskItem>("ps shop")).Where(task => task.InService);
        Assert.Equal(["1", "2", "3"], running.Select(container => container.Slot).Order());
        Assert.Equal(
            running.Select(container => $"{container.Slot} {container.Node}").Order(),
            shown.Select(task => $"{task.Slot} {task.Node}").Order()
        );
        Assert.All(await cluster.ListAsync<NodeItem>("node ls"), node => Assert.Equal(NodeState.Ready, node.State));
        Assert.Equal(0, CountStarts(cluster, "shop_once"));
    }
}
