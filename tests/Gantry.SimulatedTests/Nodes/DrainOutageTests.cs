using Gantry.Cli.Output;
using Gantry.Client.Routes;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>A drain that would stop services.</summary>
public sealed class DrainOutageTests
{
    private const string Stateless = """
        services:
          agent: {image: 'sim:runs', deploy: {mode: global}}
          web: {image: 'sim:runs'}
        """;

    [Fact]
    public async Task A_refused_drain_offers_to_move_the_volume_and_is_accepted_after_that()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:runs', volumes: ['data:/data']}}\nvolumes: {data: {}}"
        );
        var (admin, home) = (new PageUser(cluster), cluster.RunningContainers("shop_db").Single().Node.Name);
        var drain = NodeApi.Update.Bind(home, new NodeUpdateRequest(NodeAvailability.Drain));

        await admin.FollowAsync(
            PageUser.ToRequest((await admin.GetRefusalAsync(drain.AsReview())).NextStep?.Alternative)
        );

        await admin.GetAsync(drain);
        Assert.NotEqual(home, cluster.RunningContainers("shop_db").Single().Node.Name);
    }

    [Theory]
    [InlineData(Stateless, "shop_agent, shop_web")]
    [InlineData("services: {agent: {image: 'sim:runs', deploy: {mode: global}}}", "shop_agent")]
    [InlineData($"{Stateless}\n  db: {{image: 'sim:runs', volumes: ['/d']}}", "shop_agent, shop_db, shop_web")]
    public async Task On_a_single_server_it_names_all_services_and_needs_force(string compose, string services)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", compose);
        var before = cluster.ListContainerIds();

        var refused = await cluster.RunAsync("node drain one", ExitCode.Error);
        await cluster.RunAsync("node update one --availability drain", ExitCode.Error);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(before, cluster.ListContainerIds());
        var forced = await cluster.RunAsync("node drain one --force");

        Assert.Empty(cluster.RunningContainers());
        Assert.All([refused.Error, forced.Error], text =>
            Assert.Contains($"stops {services} until", text, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Services_that_go_on_elsewhere_need_no_force()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Stateless);

        await cluster.RunAsync($"node drain {cluster.RunningContainers("shop_web").Single().Node}");

        Assert.Equal(2, cluster.RunningContainers().Count);
    }

    [Fact]
    public async Task Only_the_service_that_no_other_node_can_run_is_named()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            $"{Stateless}\n  tied: {{image: 'sim:runs', deploy: {{placement: {{constraints: [node.name == two]}}}}}}"
        );

        var refused = await cluster.RunAsync("node drain two", ExitCode.Error);

        Assert.Contains("stops shop_tied until", refused.Error, StringComparison.Ordinal);
    }
}
