using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>How a single server recovers from the loss of a container or of its engine.</summary>
public sealed class HealingTests
{
    private const string Shop = "services: {web: {image: 'sim:runs', deploy: {replicas: 2}}}";

    [Fact]
    public async Task A_container_that_exits_immediately_is_restarted_after_each_exit()
    {
        await using var cluster = await TestCluster.StartAsync();

        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:exit-7-after-10ms'}}", "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.History.Count >= 7);

        Assert.Equal(
            [true, false, true, false, true, false],
            cluster.History.Take(6).Select(container => container.IsRunning)
        );
        var tasks = await cluster.ListAsync<TaskItem>("ps shop --all");
        Assert.Equal([7, 7, 7], tasks.OrderBy(task => task.CreatedAt).Take(3).Select(task => task.Observed.ExitCode));
    }

    [Fact]
    public async Task A_deploy_while_the_engine_is_down_is_carried_out_when_it_is_back()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Shop);
        var before = cluster.ListContainerIds();
        cluster["one"].Engine.GoDown(withContainers: false);
        await AssertNodeBecomesAsync(cluster, NodeState.EngineDown);

        await cluster.DeployAsync("blog", Shop, "--detach");
        cluster["one"].Engine.ComeUp();

        await cluster.RunAsync("deployment watch blog");
        Assert.Equal(2, cluster.RunningContainers("blog_web").Count);
        Assert.Equal(before, cluster.RunningContainers("shop_web").Select(container => container.Id));
    }

    [Fact]
    public async Task A_server_that_starts_without_an_engine_works_once_there_is_one()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster["one"].StopAsync();
        cluster["one"].Engine.GoDown(withContainers: true);

        await cluster["one"].StartAsync();
        await AssertNodeBecomesAsync(cluster, NodeState.EngineDown);
        cluster["one"].Engine.ComeUp();

        await AssertNodeBecomesAsync(cluster, NodeState.Ready);
        await cluster.DeployAsync("shop", Shop);
    }

    [Fact]
    public async Task Repeated_out_of_memory_kills_are_shown_as_a_crash_loop()
    {
        await using var cluster = await TestCluster.StartAsync();
        var address = cluster["one"].Address;
        using var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            ConnectCallback = (context, ct) =>
                cluster.Network.Transports[address].ConnectAsync(context.DnsEndPoint, ct),
        };
        using var http = new HttpClient(handler) { DefaultRequestHeaders = { Host = "localhost" } };

        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:oom-after-3s'}}", "--detach");
        await cluster.AdvanceUntilAsync(() => cluster.History.Count(container => container.IsRunning) == 4);

        var metrics = http.GetStringAsync($"http://{address}:4002/metrics", TestContext.Current.CancellationToken);
        await cluster.AdvanceUntilAsync(() => metrics.IsCompleted);
        Assert.Contains("gantry_tasks{state=\"crash loop\"} 1", await metrics, StringComparison.Ordinal);
        foreach (var command in (string[])["ps shop", "stack ls", "explain shop_web"])
            Assert.Contains("crash loop", (await cluster.TryRunAsync(command)).Out, StringComparison.OrdinalIgnoreCase);
    }

    private static async Task AssertNodeBecomesAsync(TestCluster cluster, NodeState state)
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(6));
        Assert.Equal(state, (await cluster.GetAsync<NodeItem>("node inspect one")).State);
    }
}
