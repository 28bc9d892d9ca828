using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Three managers: elections, the loss of the quorum, and the way back to one.</summary>
public sealed class FailoverTests
{
    private const string Shop = "services: {web: {image: 'sim:runs', deploy: {replicas: 3}}}";

    [Fact]
    public async Task Another_manager_takes_over_from_a_leader_that_is_powered_off()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Shop);

        cluster["one"].PowerOff();
        await cluster.RunAsync("service scale shop_web=4");

        Assert.Equal(4, cluster.RunningContainers("shop_web").Count);
        await cluster["one"].StartAsync();
        Assert.Equal(4, (await cluster.GetAsync<ServiceItem>("service inspect shop_web", on: cluster["one"])).Wanted);
    }

    [Fact]
    public async Task All_nodes_find_the_new_managers_if_the_old_ones_are_lost_right_after_a_promotion()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 6, managers: 2);

        // Nodes hear of a change of the managers with their next heartbeat.
        await cluster.RunAsync(
            "cluster update --heartbeat 9s --suspect-after 20s --down-after 30s --restart-grace 30s"
        );
        await cluster.RunAsync("node promote three four five");
        cluster["one"].PowerOff();
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        var ready = (await cluster.ListAsync<NodeItem>("node ls")).Where(node => node.State == NodeState.Ready);
        Assert.Equal(["five", "four", "six", "three"], ready.Select(node => node.Name).Order());
    }

    [Fact]
    public async Task A_worker_that_reaches_only_one_follower_keeps_its_tasks_and_follows_a_change_of_the_leader()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4, managers: 3);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs', deploy: {mode: global}}}");
        var before = cluster.RunningContainers().Single(container => container.Node.Name == "four");

        cluster["four"].Disconnect(cluster["one"]);
        cluster["four"].Disconnect(cluster["two"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(NodeState.Ready, (await cluster.GetAsync<NodeItem>("node inspect four")).State);
        await cluster.RunAsync("cluster transfer-leader two");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(NodeState.Ready, (await cluster.GetAsync<NodeItem>("node inspect four")).State);
        Assert.Contains(before.Id, cluster.ListContainerIds());
        await cluster.RunAsync("logs shop_web");
    }

    [Fact]
    public async Task A_rolling_update_continues_under_the_next_leader()
    {
        const string Slow =
            "services: {web: {image: 'sim:healthy-after-5s', environment: {V: '2'}, deploy: {replicas: 3}}}";
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Shop);
        cluster.Stepped += () =>
            Assert.InRange(cluster.RunningContainers().Count(container => container.IsHealthy), 2, 4);

        await cluster.DeployAsync("shop", Slow, "--detach");
        await cluster.RunAsync("cluster transfer-leader three");

        await cluster.AdvanceUntilAsync(() =>
            cluster.RunningContainers().ConvertAll(container => container.GetVariable("V")) is ["2", "2", "2"]
        );
    }

    [Fact]
    public async Task A_successor_that_is_slow_to_start_still_becomes_the_leader()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        DateTimeOffset? handedOverAt = null;
        cluster.Stepped += () =>
        {
            if (handedOverAt is null && cluster["one"].Log.Any(line => line.Contains("Handing the leadership over")))
            {
                handedOverAt = cluster["one"].Clock.GetUtcNow();
                cluster["three"].Disconnect();
            }

            if (cluster["one"].Clock.GetUtcNow() - handedOverAt > TimeSpan.FromSeconds(2.5))
                cluster["three"].Reconnect();
        };

        await cluster.RunAsync("cluster transfer-leader three");

        Assert.NotNull(handedOverAt);
    }

    [Fact]
    public async Task A_leader_that_is_cut_off_accepts_no_change_and_later_follows_the_majority()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Shop);

        cluster["one"].Disconnect();
        await cluster.RunAsync("service scale shop_web=9", ExitCode.Unreachable, on: cluster["one"]);
        await cluster.RunAsync("service scale shop_web=2", on: cluster["two"]);
        cluster["one"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(2, cluster.RunningContainers("shop_web").Count);
    }

    [Fact]
    public async Task A_leader_whose_API_no_node_reaches_is_replaced()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Shop);
        var before = cluster.ListContainerIds();

        cluster.Network.Transports[cluster["one"].Address].Refuse(cluster["two"].Address, cluster["three"].Address);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await cluster.RunAsync("service scale shop_web=4", on: cluster["two"]);
        Assert.Empty(before.Except(cluster.ListContainerIds()));
    }

    [Fact]
    public async Task A_manager_that_is_part_of_a_quorum_does_not_recover_the_cluster()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        cluster.Network.Transports[cluster["one"].Address].Refuse(cluster["two"].Address);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));

        var refused = await cluster.RunAsync("cluster recover --yes", ExitCode.Error, on: cluster["two"]);

        Assert.Contains("still connected", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_last_manager_recovers_the_cluster_and_a_returning_one_becomes_a_worker()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Shop);
        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(12));

        await cluster.RunAsync("cluster recover --yes");
        await cluster["two"].StartAsync();

        await cluster.RunAsync("cluster confirm-restore --force --yes");

        await cluster.AdvanceUntilAsync(() => !cluster["two"].IsRunningManager);

        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers("shop_web").Count == 3);
    }

    // Each worker starts a new session when the managers have changed, and streams end with their session.
    [Fact]
    public async Task A_stream_that_is_opened_right_after_a_promotion_is_not_cut_off()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);

        await cluster.RunAsync("node promote two three");
        foreach (var node in cluster.Nodes)
            node.Engine.Gate.Duration = _ => TimeSpan.FromSeconds(1);

        await cluster.RunAsync("exec shop_web.1 true");
    }

    [Fact]
    public async Task A_command_waits_for_a_ready_node_that_is_connecting_again()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync("shop", Shop);
        var manager = cluster.Network.Transports[cluster["one"].Address];
        manager.Refuse(cluster["two"].Address);
        await cluster.AdvanceAsync(TimeSpan.FromMilliseconds(100));
        await using var repair = cluster.Time.Clock.CreateTimer(
            _ => manager.Refuse(),
            null,
            TimeSpan.FromMilliseconds(100),
            Timeout.InfiniteTimeSpan
        );

        await cluster.RunAsync("exec shop_web.1 true");
    }

    [Fact]
    public async Task A_demotion_is_refused_if_a_remaining_manager_has_just_failed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);

        cluster["two"].PowerOff();
        var refused = await cluster.RunAsync("node demote three", ExitCode.Error);

        Assert.Contains("would have no quorum", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task No_node_is_promoted_while_a_service_publishes_the_port_for_replication()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var port = cluster["one"].Settings.Replication.PeerListen.Port;
        await cluster.DeployAsync("shop", $"services:\n  web: {{image: 'sim:runs', ports: ['{port}:80']}}");

        var refused = await cluster.RunAsync("node promote two three", ExitCode.Error);

        Assert.Contains($"shop_web publishes port {port}", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_promotion_names_the_ready_node_that_it_waits_for_and_succeeds_once_that_is_down()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("cluster update --suspect-after 170s --down-after 3m --restart-grace 3m");
        cluster["three"].PowerOff();

        var failed = await cluster.RunAsync("node promote two", ExitCode.Error);

        Assert.Contains(
            "Node three did not receive the address of the new manager",
            failed.Error,
            StringComparison.Ordinal
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(190));
        await cluster.RunAsync("node promote two");
    }

    [Fact]
    public async Task A_node_to_which_the_leader_cannot_connect_stays_a_worker()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        cluster.Etcd.BehindNat = cluster["two"].Address;

        var failed = await cluster.RunAsync("node promote two three", ExitCode.Error);

        Assert.Contains("cannot connect to it", failed.Error, StringComparison.Ordinal);
        Assert.Contains("three is a manager", failed.Out, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_follower_whose_disk_hangs_does_not_count_for_the_quorum()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        cluster.Etcd.HangingDisk = cluster["three"].Address;
        await cluster.RunAsync("node label one zone=a");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Equal(["manager_unhealthy three StoreProblem"], await cluster.ListConditionsAsync());
        await cluster.RunAsync("node demote two", ExitCode.Error);

        cluster.Etcd.HangingDisk = null;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_command_that_waits_for_the_managers_ends_when_their_quorum_is_lost()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 2);
        cluster["three"].PowerOff();
        await using var fault = cluster.Time.Clock.CreateTimer(
            _ => cluster["two"].Disconnect(),
            null,
            TimeSpan.FromSeconds(10),
            Timeout.InfiniteTimeSpan
        );

        var failed = await cluster.RunAsync("node promote three", ExitCode.Error);

        Assert.Contains("lost their quorum", failed.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("one")]
    [InlineData("three")]
    public async Task Only_the_manager_whose_engine_is_down_is_unhealthy(string name)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.RunAsync("health", on: cluster[name]);

        cluster[name].Engine.GoDown(withContainers: true);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Contains(
            "unhealthy: engine",
            (await cluster.RunAsync("health", ExitCode.Error, on: cluster[name])).Out,
            StringComparison.Ordinal
        );
        await cluster.RunAsync("health", on: cluster["two"]);
    }
}
