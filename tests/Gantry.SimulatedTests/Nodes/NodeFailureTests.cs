using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>What happens to a service when a machine, its link, its engine or its worker fails.</summary>
public sealed class NodeFailureTests
{
    private const string Shop = "services: {web: {image: 'sim:runs', ports: ['8080:80'], deploy: {replicas: 3}}}";

    [Fact]
    public async Task A_removed_stack_does_not_wait_for_a_stopped_container_on_a_removed_node()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:runs', deploy: {mode: global}}}");
        await cluster.RunAsync("service restart shop_web");
        cluster["two"].PowerOff();
        await cluster.RunAsync("node rm two --force");

        await cluster.RunAsync("stack rm shop --yes");

        Assert.Empty((await cluster.RunAsync("stack ls -q")).Out);
    }

    [Fact]
    public async Task A_task_that_is_never_replaced_waits_for_days_until_its_node_is_removed()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:runs', x-gantry: {node_loss: {replace_after: never}}}}"
        );
        await cluster.RunAsync("node uncordon one");
        var containers = cluster.ListContainerIds();

        cluster["two"].Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        await cluster.SkipAsync(TimeSpan.FromDays(2));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(containers, cluster.ListContainerIds());

        cluster["two"].PowerOff();
        await cluster.RunAsync("node rm two --force");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [{ Node.Name: "one" }]);
    }

    [Fact]
    public async Task A_reboot_whose_drain_could_not_end_is_refused()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            "{services: {web: {image: 'sim:runs', volumes: ['up:/up'], deploy: {replicas: 2}}}, volumes: {up: {}}}"
        );
        await cluster.RunAsync("node uncordon one");

        var refusal = await cluster.RunAsync("node reboot two --force", ExitCode.Error);

        Assert.Contains("replicas of shop_web", refusal.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("no space left on device")]
    [InlineData("mkdir /var/lib/docker/overlay2/1: read-only file system")]
    public async Task A_node_whose_disk_takes_no_container_is_tried_only_once(string error)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);
        var attempts = 0;
        cluster["two"].Engine.Gate.Fault = call =>
        {
            if (call.Operation != "create container")
                return null;
            attempts++;
            return SimulatedErrorFactory.ServerError(call, error);
        };

        await cluster.RunAsync("service scale shop_web=6 --detach");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 6);

        Assert.Equal(1, attempts);
    }

    [Fact]
    public async Task The_mesh_takes_its_port_back_from_a_service_when_a_second_node_joins()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("vpn", "services: {wg: {image: 'sim:runs', ports: ['51820:51820/udp']}}");
        Assert.Single(cluster["one"].Kernel.Rules.Routes);

        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.All(cluster.Nodes, node => Assert.Empty(node.Kernel.Rules.Routes));
        Assert.NotEmpty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task The_tasks_of_a_machine_that_is_powered_off_run_elsewhere_and_get_its_traffic()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);

        cluster["two"].PowerOff();
        Assert.Contains(null, cluster["one"].GetBackends(8080));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(3, cluster.RunningContainers("shop_web").Count);
        Assert.Equal([true, true, true], cluster["three"].GetBackends(8080).Select(backend => backend?.IsHealthy));
        Assert.Equal(NodeState.Down, (await cluster.GetAsync<NodeItem>("node inspect two")).State);

        await cluster["two"].StartAsync();
        await cluster.AdvanceUntilAsync(() => cluster["two"].GetBackends(8080) is [not null, not null, not null]);
        Assert.Equal(3, cluster.RunningContainers("shop_web").Count);
    }

    [Fact]
    public async Task A_node_that_was_cut_off_from_the_manager_stops_its_replaced_task_when_it_returns()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);

        cluster["two"].Disconnect(cluster["one"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(4, cluster.RunningContainers("shop_web").Count);
        cluster["two"].Reconnect(cluster["one"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(3, cluster.RunningContainers("shop_web").Count);
        Assert.DoesNotContain(cluster.RunningContainers(), container => container.Node.Name == "two");
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task Killing_and_starting_Gantry_replaces_no_container(string node)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);
        var before = cluster.ListContainerIds();
        cluster.Stepped += () => Assert.Equal(before, cluster.ListContainerIds());

        cluster[node].Kill();
        await cluster[node].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        await cluster.RunAsync("network check");
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public async Task A_restart_of_an_engine_restarts_only_the_containers_that_it_has_stopped(
        bool keepsContainers,
        int restarted
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);
        var before = cluster.ListContainerIds();

        await cluster["two"].RestartEngineAsync(keepsContainers);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(before, cluster.ListContainerIds());
        Assert.Equal(3 + restarted, cluster.History.Count(container => container.IsRunning));
    }

    [Theory]
    [InlineData(-2)]
    [InlineData(2)]
    public async Task A_worker_whose_clock_is_hours_off_joins_and_keeps_its_task_for_a_day(int hours)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var skewed = cluster.AddMachine();
        skewed.Clock.Skew = TimeSpan.FromHours(hours);
        await cluster.JoinAsync(skewed);
        await cluster.DeployAsync("shop", Shop);
        var before = Assert.Single(cluster.RunningContainers(), container => container.Node == skewed);

        await cluster.SkipAsync(TimeSpan.FromDays(1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Contains(cluster["one"].GetBackends(8080), backend => backend?.Id == before.Id);
    }

    // To the manager, all nodes seem to have died at once.
    [Fact]
    public async Task A_manager_that_is_cut_off_from_all_workers_stops_nothing_and_moves_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Shop);
        cluster.History.Clear();

        cluster["one"].Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(25));
        cluster["one"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Empty(cluster.History);
        Assert.All(await cluster.ListAsync<NodeItem>("node ls"), node => Assert.Equal(NodeState.Ready, node.State));
        Assert.All(cluster.Nodes, node => Assert.Equal(3, node.GetBackends(8080).OfType<TestContainer>().Count()));
    }

    [Fact]
    public async Task A_node_that_is_cut_off_stops_only_the_tasks_with_stop_after_and_only_after_that_time()
    {
        const string Compose = """
            services:
              leaves: {image: 'sim:runs', deploy: {mode: global}, x-gantry: {node_loss: {stop_after: 5s}}}
              stays: {image: 'sim:runs', deploy: {mode: global}}
              waits: {image: 'sim:runs', deploy: {mode: global}, x-gantry: {node_loss: {stop_after: 1m}}}
            """;
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("cut", Compose);
        cluster.History.Clear();

        cluster["two"].Disconnect();

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal([("two", "cut_leaves")], cluster.History.Select(ended => (ended.Node.Name, ended.Service)));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(["cut_leaves", "cut_waits"], cluster.History.Select(ended => ended.Service));
    }

    [Fact]
    public async Task A_job_whose_node_is_cut_off_before_its_start_runs_only_on_the_node_that_replaces_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "cut",
            "services: {main: {image: 'sim:pull-2s.exit-0-after-1s', deploy: {mode: replicated-job}}}",
            "--detach"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await cluster.RunAsync("node uncordon one");

        cluster["two"].Disconnect();
        await cluster.AdvanceUntilAsync(() => cluster["two"].Engine.ListContainers().Count > 0);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        cluster["two"].Reconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(
            ["one"],
            cluster.History.Where(container => container.IsRunning).Select(container => container.Node.Name)
        );
    }

    [Fact]
    public async Task A_drained_node_stops_its_tasks_which_say_why_they_wait_until_it_is_active_again()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Shop);
        var before = cluster.ListContainerIds();

        await cluster.RunAsync("node drain one --force --detach");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is []);

        var tasks = await cluster.ListAsync<TaskItem>("ps shop");
        Assert.Equal(
            3,
            tasks.Count(task =>
                task.State == "pending" && task.Observed.Message.Contains("drained", StringComparison.Ordinal)
            )
        );
        Assert.Equal(NodeAvailability.Drain, (await cluster.GetAsync<NodeItem>("node inspect one")).Availability);
        await cluster.RunAsync("node update one --availability active");
        await cluster.AdvanceUntilAsync(() => cluster["one"].GetBackends(8080) is [not null, not null, not null]);
        Assert.Equal(["1", "2", "3"], cluster.RunningContainers().Select(container => container.Slot).Order());
        Assert.Empty(before.Intersect(cluster.ListContainerIds()));
    }

    [Fact]
    public async Task A_node_or_an_availability_that_does_not_exist_is_refused_by_name()
    {
        await using var cluster = await TestCluster.StartAsync();

        var node = await cluster.RunAsync("node update nowhere --availability drain", ExitCode.NotFound);
        var availability = await cluster.RunAsync("node update one --availability drained", ExitCode.Usage);

        Assert.Contains("nowhere", node.Error, StringComparison.Ordinal);
        Assert.Contains("active, pause or drain", availability.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_drain_stops_waiting_when_a_colleague_cancels_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        await cluster.JoinAsync(cluster.AddMachine());
        cluster["two"].Engine.Gate.Duration = call =>
            TimeSpan.FromSeconds(call.Operation == "start container" ? 20 : 0);
        var drain = cluster.Client.RunAsync("node", "drain", "one");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster.RunAsync("node uncordon one");
        await cluster.AdvanceUntilAsync(() => drain.IsCompleted);

        Assert.Equal(ExitCode.Conflict, (await drain).ExitCode);
    }

    [Fact]
    public async Task A_deploy_without_a_change_does_not_succeed_while_the_node_with_the_data_is_off()
    {
        const string Database =
            "services: {db: {image: 'sim:runs', volumes: [/data], deploy: {placement: {constraints: [node.name == two]}}}}";
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Database);
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));

        await cluster.DeployAsync("shop", Database, "--timeout 20s", ExitCode.PlacementBlocked);
    }

    [Fact]
    public async Task A_deploy_without_a_change_starts_a_service_that_was_given_up()
    {
        const string Once = "services: {web: {image: 'sim:runs', restart: 'no'}}";
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Once);
        cluster.RunningContainers().Single().Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await cluster.DeployAsync("shop", Once);

        Assert.Single(cluster.RunningContainers());
    }
}
