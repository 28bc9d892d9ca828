using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Conditions;
using Gantry.Model.Nodes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>What Gantry shows and sends while something is broken.</summary>
public sealed class ConditionTests
{
    private const string Web = "services: {web: {image: 'sim:v1', ports: ['8080:80'], deploy: {replicas: 3}}}";
    private const string Database =
        "services: {db: {image: 'sim:v1', volumes: ['data:/d'], deploy: {placement: {constraints: [node.name == two]}}}}\nvolumes: {data: {}}";

    [Fact]
    public async Task Two_of_three_nodes_that_are_off_are_not_counted_get_no_traffic_and_are_notified()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.RunAsync("cluster update --name prod");
        await cluster.DeployAsync("shop", Web);

        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));

        Assert.Equal([true], cluster["one"].GetBackends(8080).Select(backend => backend?.IsHealthy));
        Assert.Equal(
            ["node_down three MassSilence", "node_down two MassSilence", "service_degraded shop_web NodeUnreachable"],
            await cluster.ListConditionsAsync()
        );
        Assert.Equal(
            [("degraded", 1)],
            (await cluster.ListAsync<ServiceItem>("service ls")).Select(web => (web.State, web.InService))
        );
        Assert.Matches(@"two +\S+ +unknown", (await cluster.RunAsync("ingress ls")).Out);
        Assert.Equal(
            ["running", "unknown", "unknown"],
            (await cluster.ListAsync<TaskItem>("ps")).Select(task => task.State).Order()
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));
        Assert.Equal(["node_down three", "node_down two"], alerts.Keys.Order());
        Assert.All(alerts.Messages, message => Assert.Equal("prod", message.Cluster));

        foreach (var alert in alerts.Open)
            await cluster.RunAsync(alert.Fix.Split(": gantry ")[^1]);
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 3);
    }

    [Fact]
    public async Task A_restart_of_the_manager_does_not_make_silent_nodes_ready()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        cluster["one"].Kill();
        await cluster["one"].StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Single(await cluster.ListAsync<NodeItem>("node ls"), node => node.State == NodeState.Ready);
    }

    [Fact]
    public async Task A_service_that_crashes_every_few_minutes_is_notified_once_and_resolved_once()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");

        for (var crash = 0; crash < 5; crash++)
        {
            await cluster.SkipAsync(TimeSpan.FromMinutes(4));
            cluster.RunningContainers().Single().Exit(1);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        }

        Assert.Equal("degraded", (await cluster.GetAsync<Explanation>("explain shop_web")).State);
        await cluster.SkipAsync(TimeSpan.FromMinutes(61));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(["frequent_restarts shop_web", "over frequent_restarts shop_web"], alerts.Keys);
    }

    [Fact]
    public async Task A_node_without_a_mesh_gets_neither_new_tasks_nor_the_traffic_of_others_until_it_works()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Web);

        cluster["two"].Kernel.MeshFault = "Address already in use.";
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Contains(
            "shop_web is degraded",
            (await cluster.DeployAsync("shop", Web)).Error,
            StringComparison.Ordinal
        );
        await cluster.RunAsync("service scale shop_web=6");

        Assert.Equal(
            ["network_unavailable two MeshDown", "service_degraded shop_web NodeIsolated"],
            await cluster.ListConditionsAsync()
        );
        Assert.Equal(5, cluster["one"].GetBackends(8080).Count);
        Assert.Equal("two", Assert.Single(cluster["two"].GetBackends(8080))?.Node.Name);

        cluster["two"].Kernel.MeshFault = null;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Equal(6, cluster["one"].GetBackends(8080).Count);
    }

    [Fact]
    public async Task Tasks_still_start_if_no_node_has_a_mesh()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        foreach (var node in cluster.Nodes)
            node.Kernel.MeshFault = "No WireGuard.";
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        await cluster.DeployAsync("shop", Web);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_that_cannot_create_networks_is_named_and_fails_no_deploy(bool isUpdate)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        if (isUpdate)
            await cluster.DeployAsync("shop", Web);
        BreakNetworks(cluster["two"]);

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:v1', networks: [new], deploy: {replicas: 9}}}\nnetworks: {new: {}}"
        );

        Assert.Equal(["tasks_rejected two Failed"], await cluster.ListConditionsAsync());
        cluster["two"].Engine.Gate.Fault = _ => null;
        await cluster["two"].RestartEngineAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_deploy_fails_if_no_node_can_create_its_network()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        foreach (var node in cluster.Nodes)
            BreakNetworks(node);

        await cluster.DeployAsync("shop", Web, exitCode: ExitCode.DeploymentFailed);
    }

    [Fact]
    public async Task A_role_for_one_stack_sees_only_the_conditions_of_that_stack()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Database);
        await cluster.DeployAsync("blog", Database);
        cluster["two"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        cluster.Client.Input = "a long enough password";
        await cluster.RunAsync("user create ana --role deployer:shop --password-stdin");
        cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync("token create ci --user ana")).Out.Trim();

        Assert.Equal(
            ["volume_unavailable shop_data NodeUnreachable", "service_degraded shop_db Unschedulable"],
            await cluster.ListConditionsAsync()
        );
    }

    [Fact]
    public async Task A_token_that_a_program_uses_is_announced_until_it_has_a_successor()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        cluster.Client.Input = "a long enough password";
        await cluster.RunAsync("user create ana --role viewer --password-stdin");
        await cluster.RunAsync("token create unused --user ana --ttl 30d");
        foreach (var options in new[] { "ci --ttl 30d", "one-job --ttl 7d" })
        {
            cluster.Client["GANTRY_TOKEN"] = (await cluster.RunAsync($"token create {options} --user ana")).Out.Trim();
            await cluster.RunAsync("stack ls");
            cluster.Client["GANTRY_TOKEN"] = "";
        }

        var id = (await cluster.ListAsync<UserCredentialItem>("token ls")).Single(token => token.Name == "ci").Id;
        await PassAsync(days: 6);
        await PassAsync(days: 16);
        Assert.Empty(alerts.Keys);

        await PassAsync(days: 1);
        Assert.Equal([$"token_expiring {id}"], alerts.Keys);
        Assert.Matches(@"ci +ana", (await cluster.RunAsync(alerts.Open.Single().Fix.Split(": gantry ")[^1])).Out);

        // A new credential removes those that have expired.
        await PassAsync(days: 8);
        await cluster.RunAsync("token create other --user ana");
        Assert.Equal([$"token_expiring {id} NotRenewed"], await cluster.ListConditionsAsync());

        await cluster.RunAsync("token create ci --user ana");
        await PassAsync(days: 0);
        Assert.Empty(alerts.Open);

        async Task PassAsync(int days)
        {
            await cluster.SkipAsync(TimeSpan.FromDays(days));
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        }
    }

    [Fact]
    public async Task A_promotion_warns_of_a_database_that_must_run_on_a_worker()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Database.Replace("name == two", "role == worker", StringComparison.Ordinal));

        Assert.Contains(
            "shop_data",
            (await cluster.RunAsync("node promote two --dry-run")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Nodes_that_cannot_reach_each_other_are_named_and_keep_their_clients_apart()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Web);

        cluster["two"].Disconnect(cluster["three"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));

        Assert.Equal(
            ["network_unavailable three MeshDown", "network_unavailable two MeshDown"],
            await cluster.ListConditionsAsync()
        );
        Assert.Equal([3, 2, 2], cluster.Nodes.Select(node => node.GetBackends(8080).Count));
        cluster["two"].Reconnect(cluster["three"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Equal(3, cluster["two"].GetBackends(8080).Count);
    }

    [Fact]
    public async Task A_link_that_only_one_node_finds_broken_is_avoided_by_both()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Web);

        cluster["two"].Kernel.PathLimits["three"] = 0;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        Assert.Equal([3, 2, 2], cluster.Nodes.Select(node => node.GetBackends(8080).Count));

        cluster["two"].Kernel.PathLimits.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        Assert.Equal([3, 3, 3], cluster.Nodes.Select(node => node.GetBackends(8080).Count));
    }

    [Fact]
    public async Task The_conditions_of_managers_say_when_they_began()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        foreach (
            var (name, type) in ((string, string)[])
                [("three", ConditionType.ManagerUnhealthy), ("two", ConditionType.QuorumLost)]
        )
        {
            var lostAt = cluster.Time.Clock.GetUtcNow();
            cluster[name].PowerOff();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

            var condition = Assert.Single(await cluster.ListAsync<Condition>("conditions"), found =>
                found.Type == type
            );
            Assert.InRange(Assert.NotNull(condition.Since), lostAt.AddSeconds(-3), lostAt.AddSeconds(15));
        }
    }

    [Fact]
    public async Task A_failed_pre_deploy_command_is_reported_and_the_previous_version_still_counts_as_running()
    {
        await using var cluster = await TestCluster.StartAsync();
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:exit-1', x-gantry: {release: {pre_deploy: migrate}}}}",
            exitCode: ExitCode.DeploymentFailed
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(["release_failed shop"], alerts.Keys);
        Assert.Equal("running", (await cluster.ListAsync<StackItem>("stack ls")).Single().State);
    }

    [Fact]
    public async Task Explain_calls_a_service_degraded_whenever_the_list_does()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        await cluster.DeployAsync("shop", Web);
        await cluster.DeployAsync(
            "shop",
            Web.Replace("v1", "exit-1", StringComparison.Ordinal),
            exitCode: ExitCode.DeploymentFailed
        );
        await cluster.DeployAsync(
            "once",
            "services: {web: {image: 'sim:v1', restart: 'no', scale: 2, deploy: {placement: {constraints: [node.name == one]}}}}"
        );

        cluster.RunningContainers("once_web")[0].Exit(1);
        cluster["two"].Kernel.MeshFault = "Address already in use.";
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        foreach (var service in await cluster.ListAsync<ServiceItem>("service ls"))
            Assert.Equal(
                ("degraded", "degraded"),
                (service.State, (await cluster.GetAsync<Explanation>($"explain {service.Stack}_web")).State)
            );
    }

    [Fact]
    public async Task A_manager_without_a_leader_shows_no_node_as_ready_and_no_task_as_running()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync("shop", Web);

        cluster["two"].PowerOff();
        cluster["three"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(
            [NodeState.Suspected],
            (await cluster.ListAsync<NodeItem>("node ls")).Select(node => node.State).Distinct()
        );
        Assert.Equal(["unknown"], (await cluster.ListAsync<TaskItem>("ps")).Select(task => task.State).Distinct());
        Assert.Equal(0, (await cluster.ListAsync<ServiceItem>("service ls")).Single().InService);
    }

    [Fact]
    public async Task A_lost_volume_a_service_without_a_node_and_a_wrong_clock_say_when_they_began()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Database);
        await cluster.DeployAsync(
            "agent",
            "services: {a: {image: 'sim:v1', deploy: {mode: global, placement: {constraints: [node.name == two]}}}}"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        await ExpectAsync(ConditionReason.Unschedulable, () =>
        {
            cluster["two"].PowerOff();
            return cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        });
        await ExpectAsync(ConditionReason.DataInDoubt, () => cluster.RunAsync("node rm two --force"));
        await ExpectAsync(ConditionReason.ClockWasSet, async () =>
        {
            cluster["one"].Clock.Skew = TimeSpan.FromHours(1);
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            cluster["one"].Clock.Skew = TimeSpan.Zero;
        });

        async Task ExpectAsync(string reason, Func<Task> cause)
        {
            var start = cluster.Time.Clock.GetUtcNow();
            await cause();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
            var conditions = (await cluster.ListAsync<Condition>("conditions"))
                .Where(found => found.Reason == reason)
                .ToList();
            Assert.NotEmpty(conditions);
            Assert.All(conditions, found => Assert.InRange(Assert.NotNull(found.Since), start, start.AddSeconds(30)));
        }
    }

    private static void BreakNetworks(TestNode node) =>
        node.Engine.Gate.Fault = call =>
            call.Operation == "create network"
                ? SimulatedErrorFactory.ServerError(call, "No chain by that name")
                : null;
}
