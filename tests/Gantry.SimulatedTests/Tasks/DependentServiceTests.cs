using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>Services that need another one, when a node is lost or data moves.</summary>
public sealed class DependentServiceTests
{
    [Fact]
    public async Task A_service_is_replaced_although_its_dependency_lacks_a_replica()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              api: {image: 'sim:runs', deploy: {replicas: 2, placement: {max_replicas_per_node: 1}}}
              proxy:
                image: sim:runs
                depends_on: {api: {condition: service_healthy}}
                x-gantry: {prefer: [{constraint: node.name == two, weight: 100}]}
            """
        );
        Assert.Equal(cluster["two"], Assert.Single(cluster.RunningContainers("shop_proxy")).Node);

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(cluster["one"], Assert.Single(cluster.RunningContainers("shop_proxy")).Node);
    }

    [Theory]
    [InlineData("node drain two")]
    [InlineData("node reboot two")]
    public async Task A_task_whose_replacement_would_wait_for_a_dependency_is_not_drained_unasked(string command)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              db: {image: 'sim:runs', deploy: {placement: {constraints: [node.name==three]}}}
              proxy:
                image: sim:runs
                depends_on: {db: {condition: service_healthy}}
                deploy: {update_config: {order: stop-first}}
                x-gantry: {prefer: [{constraint: node.name == two, weight: 100}]}
            """
        );
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        var refused = await cluster.RunAsync(command, ExitCode.Error);

        Assert.Contains("waiting for db to be healthy", refused.Error, StringComparison.Ordinal);
        Assert.Equal(cluster["two"], Assert.Single(cluster.RunningContainers("shop_proxy")).Node);
        var forced = await cluster.RunAsync("node drain two --force");
        Assert.Contains("waiting for db to be healthy", forced.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("service_started", 3)]
    [InlineData("service_healthy", 3)]
    [InlineData("service_healthy", 1)]
    public async Task A_forced_drain_ends_although_it_stops_the_database_that_the_other_tasks_depend_on(
        string condition,
        int replicas
    )
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            $$$"""
            services:
              db: {image: 'sim:runs', volumes: ['data:/d']}
              web: {image: 'sim:pull-5s', depends_on: {db: {condition: {{{condition}}} }}, deploy: {replicas: {{{replicas}}}, update_config: {order: stop-first}} }
            volumes: {data: {}}
            """
        );
        await cluster.RunAsync("node uncordon one");

        await cluster.TryRunAsync("node drain two --force");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(
            Enumerable.Repeat("one", replicas),
            cluster.RunningContainers().Select(container => container.Node.Name)
        );
    }

    [Fact]
    public async Task A_replica_stays_with_the_data_of_its_sidecar_while_that_of_the_first_is_away()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              vpn: {image: 'sim:runs', scale: 2}
              app: {image: 'sim:runs', network_mode: 'service:vpn', scale: 2, volumes: ['data:/d']}
            volumes: {data: {name: 'data-{{.Task.Slot}}'}}
            """
        );
        var homes = cluster
            .RunningContainers("shop_app")
            .OrderBy(container => container.Slot)
            .Select(container => container.Node)
            .ToList();
        await cluster.RunAsync("node uncordon one");

        homes.ForEach(home => home.PowerOff());
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        await homes[1].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(homes[1], Assert.Single(cluster.RunningContainers("shop_app")).Node);
    }

    [Fact]
    public async Task Services_that_share_a_tmpfs_volume_start_on_one_node_and_leave_it_together()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              app: {image: 'sim:runs', volumes: ['socket:/s']}
              proxy: {image: 'sim:runs', volumes: ['socket:/s']}
              worker: {image: 'sim:runs', volumes: ['socket:/s']}
            volumes: {socket: {driver_opts: {type: tmpfs, device: tmpfs}}}
            """
        );
        Assert.Single(cluster.RunningContainers().DistinctBy(container => container.Node)).Node.PowerOff();

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Equal(3, Assert.Single(cluster.RunningContainers().GroupBy(container => container.Node)).Count());
    }

    [Fact]
    public async Task All_replicas_of_a_service_follow_the_one_whose_tmpfs_volume_they_share()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              app: {image: 'sim:runs', volumes: ['socket:/s', 'data:/d']}
              proxy: {image: 'sim:runs', volumes: ['socket:/s'], scale: 2}
            volumes: {socket: {driver_opts: {type: tmpfs, device: tmpfs}}, data: {}}
            """
        );
        await cluster.RunAsync("node uncordon one");
        var home = Assert.Single(cluster.RunningContainers().DistinctBy(container => container.Node)).Node;

        home.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await home.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal([home, home, home], cluster.RunningContainers().Select(container => container.Node));

        await cluster.RunAsync("volume move shop_data --to one");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(["one", "one", "one"], cluster.RunningContainers().Select(container => container.Node.Name));
        Assert.DoesNotContain(await cluster.ListConditionsAsync(), line =>
            line.StartsWith("tmpfs", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_replica_that_does_not_fit_beside_the_other_user_of_its_tmpfs_volume_stays_elsewhere_and_is_reported()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              app: {image: 'sim:runs', volumes: ['scratch:/s']}
              worker: {image: 'sim:runs', volumes: ['scratch:/s'], deploy: {replicas: 2, placement: {max_replicas_per_node: 1}}}
            volumes: {scratch: {driver_opts: {type: tmpfs, device: tmpfs}}}
            """
        );

        await cluster.RunAsync($"node cordon {cluster.RunningContainers("shop_app").Single().Node}");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal([true, true, true], cluster.History.Select(container => container.IsRunning));
        Assert.Equal(["tmpfs_not_shared shop_worker Unschedulable"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_group_runs_under_the_constraints_of_all_members_and_is_refused_if_they_conflict()
    {
        const string Stack = """
            services:
              app: {image: 'sim:runs', volumes: ['socket:/s'], deploy: {placement: {constraints: [node.name!=three]}}}
              exporter: {image: 'sim:runs', network_mode: 'service:app', deploy: {placement: {constraints: [node.name!=one]}}}
              proxy: {image: 'sim:runs', volumes: ['socket:/s']}
            volumes: {socket: {driver_opts: {type: tmpfs, device: tmpfs}}}
            """;
        await using var cluster = await TestCluster.StartAsync(nodes: 3);

        await cluster.DeployAsync("shop", Stack);
        cluster.WriteFile("compose.yaml", Stack.Replace("!=one", "==three", StringComparison.Ordinal));
        var refused = await cluster.TryRunAsync("deploy shop");

        Assert.Contains("no node meets the constraints of all", refused.Error, StringComparison.Ordinal);
        Assert.Equal(["two", "two", "two"], cluster.RunningContainers().Select(container => container.Node.Name));
    }

    [Fact]
    public async Task No_container_is_created_with_a_new_volume_before_that_of_its_dependency()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync(
            "shop",
            """
            services:
              app: {image: 'sim:pull-10s', volumes: ['code:/code']}
              proxy: {image: 'sim:runs', volumes: ['code:/code:ro'], depends_on: [app]}
            volumes: {code: {}}
            """,
            "--detach"
        );

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Empty(cluster["one"].Engine.ListContainers());
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 2);
    }

    [Fact]
    public async Task A_service_stays_with_the_data_of_its_sidecar_and_follows_it()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.RunAsync("node cordon one");
        await cluster.DeployAsync(
            "shop",
            """
            services:
              vpn: {image: 'sim:runs', ports: ['8080:80']}
              app: {image: 'sim:runs', network_mode: 'service:vpn', volumes: ['data:/d']}
            volumes: {data: {}}
            """
        );
        await cluster.RunAsync("node uncordon one");

        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await cluster["two"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["two", "two"], cluster.RunningContainers().Select(container => container.Node.Name));

        await cluster.RunAsync("volume move shop_data --to one");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["one", "one"], cluster.RunningContainers().Select(container => container.Node.Name));

        await cluster.RunAsync("node drain one --move-volumes");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(["two", "two"], cluster.RunningContainers().Select(container => container.Node.Name));
    }
}
