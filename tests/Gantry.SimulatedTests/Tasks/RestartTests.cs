using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Tasks;

/// <summary>A node restarts a container in place, and the manager replaces a task only if that does not help.</summary>
public sealed class RestartTests
{
    private const string Web = "services: {web: {image: 'sim:healthy-after-3s', ports: ['8080:80']}}";

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_container_that_crashes_or_hangs_is_started_again_and_gets_traffic_when_it_is_ready(bool crashes)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        var before = await DeployAsync(cluster, Web);

        if (crashes)
            before.Exit(1);
        else
            before.SetHealth(false);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal([before.Id], cluster.ListContainerIds());
        Assert.All(cluster.Nodes, node => Assert.Empty(node.GetBackends(8080)));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(4));
        Assert.All(cluster.Nodes, node => Assert.Equal(before.Id, Assert.Single(node.GetBackends(8080))?.Id));
        Assert.Equal(1, Assert.Single(await cluster.ListAsync<TaskItem>("ps shop --all")).RestartCount);
        foreach (var command in (string[])["ps shop", "explain shop_web.1", "events"])
            Assert.Contains(
                crashes ? "Exited with code 1" : "health check failed",
                (await cluster.TryRunAsync(command)).Out,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_new_task_replaces_a_container_that_three_restarts_have_not_helped()
    {
        await using var cluster = await TestCluster.StartAsync();
        var stale = await DeployAsync(cluster, Web);

        cluster.Stepped += () => stale.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(4, cluster.History.Count(container => container.IsRunning && container.Id == stale.Id));
        Assert.NotEqual(stale.Id, Assert.Single(cluster["one"].GetBackends(8080))!.Id);
        Assert.Equal(
            4,
            Assert.Single(await cluster.ListAsync<TaskItem>("ps shop"), task => task.InService).RestartCount
        );
    }

    [Theory]
    [InlineData("max_attempts: 2", 3)]
    [InlineData("max_attempts: 5", 6)]
    [InlineData("max_attempts: 5, window: 1h", 6)]
    [InlineData("max_attempts: 5", 6, "sim:healthy-after-3s")]
    public async Task Restarts_in_place_and_new_tasks_use_the_same_attempts(
        string policy,
        int starts,
        string image = "sim:runs"
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(
            cluster,
            "services: {web: {image: '" + image + "', deploy: {restart_policy: {" + policy + "}}}}"
        );

        cluster.Stepped += () => cluster.RunningContainers().FindAll(c => c.IsHealthy).ForEach(c => c.Exit(1));
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Equal(starts, cluster.History.Count(container => container.IsRunning));
    }

    [Fact]
    public async Task A_restart_of_Docker_uses_no_attempt_and_has_no_delay()
    {
        await using var cluster = await TestCluster.StartAsync();
        var before = await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:runs', deploy: {restart_policy: {max_attempts: 1, delay: 1h}}}}"
        );

        for (var round = 0; round < 2; round++)
        {
            await cluster["one"].RestartEngineAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
            Assert.Equal([before.Id], cluster.ListContainerIds());
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_restart_of_Docker_or_the_machine_does_not_roll_a_release_back(bool isReboot)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {web: {image: 'sim:v1'}}");
        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:v2', deploy: {update_config: {monitor: 5m}}}}",
            "--detach"
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        if (isReboot)
        {
            cluster["one"].PowerOff();
            await cluster["one"].StartAsync();
        }
        else
        {
            await cluster["one"].RestartEngineAsync();
        }

        await cluster.AdvanceAsync(TimeSpan.FromMinutes(6));
        Assert.Equal("sim:v2", Assert.Single(await cluster.ListAsync<ServiceItem>("service ls")).Spec.Container.Image);
        Assert.Empty(await cluster.ListConditionsAsync());
        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task Restarts_of_Docker_are_no_frequent_failures()
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(cluster, Web);

        for (var round = 0; round < 4; round++)
        {
            await cluster["one"].RestartEngineAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
        }

        Assert.DoesNotContain(await cluster.ListConditionsAsync(), condition =>
            condition.Contains("shop_web", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_container_that_waits_for_its_restart_is_shown_as_down_and_keeps_its_address()
    {
        await using var cluster = await TestCluster.StartAsync();
        var before = await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:runs', deploy: {restart_policy: {delay: 30s}}}}"
        );

        before.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        Assert.Equal("restarting", Assert.Single(await cluster.ListAsync<TaskItem>("ps shop")).State);
        Assert.Single(await cluster.ListConditionsAsync());
        await cluster.RunAsync("service scale shop_web=3");

        Assert.Contains(
            (before.Id, before.Address),
            cluster.RunningContainers().Select(container => (container.Id, container.Address))
        );
    }

    [Fact]
    public async Task A_post_start_that_works_only_once_does_not_end_a_restarted_container()
    {
        await using var cluster = await TestCluster.StartAsync();
        var before = await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:runs', post_start: [{command: [mkdir, /made]}]}}"
        );

        before.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal([before.Id], cluster.ListContainerIds());
        Assert.Contains(
            "post_start has failed",
            (await cluster.TryRunAsync("explain shop_web.1")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_sidecar_is_restarted_after_its_host()
    {
        await using var cluster = await TestCluster.StartAsync();
        var host = await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:runs'}, agent: {image: 'sim:runs', restart: on-failure, network_mode: 'service:web'}}"
        );
        var before = cluster.ListContainerIds();
        cluster.History.Clear();

        host.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal(["shop_web", "shop_agent"], cluster.History.Where(c => c.IsRunning).Select(c => c.Service));
        Assert.Equal(before, cluster.ListContainerIds());
    }

    [Fact]
    public async Task A_new_task_needs_no_registry_for_an_image_that_the_node_has()
    {
        await using var cluster = await TestCluster.StartAsync();
        var before = await DeployAsync(cluster, "services: {web: {image: 'sim:runs', pull_policy: always}}");
        before.Node.Engine.CutOffRegistries();

        await before.Node.Engine.Containers.RemoveAsync(before.Id, force: true, volumes: false, Ct);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task The_last_replicas_that_answer_keep_their_traffic_and_are_restarted_late_and_one_at_a_time()
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(cluster, Web);
        await cluster.RunAsync("service scale shop_web=2");
        var (node, before) = (cluster["one"], cluster.ListContainerIds());
        node.Kernel.DoContainersAnswerHttp = true;

        // The check fails wherever it runs.
        cluster.Stepped += () => cluster.RunningContainers().FindAll(c => c.IsHealthy).ForEach(c => c.SetHealth(false));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        cluster.History.Clear();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(4));

        Assert.Empty(cluster.History);
        Assert.Equal(before.Order(), node.GetBackends(8080).Select(backend => backend?.Id).Order());
        Assert.NotEmpty(await cluster.ListConditionsAsync());
        await cluster.AdvanceUntilAsync(() => cluster.History.Count == 4);
        var starts = cluster.History.Where(c => c.IsRunning).ToList();
        Assert.Equal(before.Order(), starts.Select(c => c.Id).Order());
        Assert.True(starts[1].Details.State.StartedAt - starts[0].Details.State.StartedAt >= TimeSpan.FromSeconds(3));
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData(", volumes: [/data]", 2)]
    public async Task Answering_spares_neither_one_replica_among_healthy_ones_nor_the_members_of_a_quorum(
        string keys,
        int unhealthy
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:healthy-after-3s', deploy: {replicas: 2}" + keys + "}}"
        );
        cluster["one"].Kernel.DoContainersAnswerHttp = true;
        cluster.History.Clear();

        cluster.RunningContainers()[..unhealthy].ForEach(container => container.SetHealth(false));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(unhealthy, cluster.History.Count(container => container.IsRunning));
    }

    [Theory]
    [InlineData("unhealthy-after-5s")]
    [InlineData("exit-1-after-20s")]
    public async Task A_release_fails_at_the_first_failure_of_its_task_although_it_answers(string failure)
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(cluster, Web);
        cluster["one"].Kernel.DoContainersAnswerHttp = true;

        await cluster.DeployAsync(
            "shop",
            "services: {web: {image: 'sim:healthy-after-1s." + failure + "', deploy: {update_config: {monitor: 30s}}}}",
            exitCode: ExitCode.DeploymentFailed
        );

        Assert.Distinct(cluster.History.Where(c => c.IsRunning).Select(c => c.Id));
    }

    [Fact]
    public async Task An_answer_from_before_a_task_was_replaced_starts_no_second_writer()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var before = await DeployAsync(
            cluster,
            """
            services:
              web:
                image: sim:runs
                volumes: ['/srv/shared:/d']
                x-gantry: {shared_folders: [/srv/shared]}
                deploy: {restart_policy: {delay: 60s}, placement: {constraints: [node.role == worker]}}
            """
        );
        before.Exit(1);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        before.Node.Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        Assert.NotEqual(before.Node, Assert.Single(cluster.RunningContainers()).Node);
    }

    [Theory]
    [InlineData("service restart shop_web")]
    [InlineData("service update shop_web --force")]
    public async Task A_restart_after_one_that_was_rolled_back_replaces_every_container_and_ends_the_condition(
        string restart
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await DeployAsync(
            cluster,
            "services: {web: {image: 'sim:runs', deploy: {replicas: 3, update_config: {order: stop-first, monitor: 1s}}}}"
        );
        var (gate, starts) = (cluster["one"].Engine.Gate, 0);
        gate.Fault = call =>
            call.Operation == "start container" && ++starts > 2
                ? SimulatedErrorFactory.ServerError(call, "broken")
                : null;
        await cluster.RunAsync("service restart shop_web", ExitCode.DeploymentFailed);
        gate.Fault = _ => null;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        var before = cluster.ListContainerIds();

        await cluster.RunAsync(restart);
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        Assert.Empty(cluster.ListContainerIds().Intersect(before));
        Assert.DoesNotContain(await cluster.ListConditionsAsync(), condition =>
            condition.StartsWith("release_failed", StringComparison.Ordinal)
        );
    }

    /// <returns>The first container of <c>web</c>, when it has run long enough to be restarted at once.</returns>
    private static async Task<TestContainer> DeployAsync(TestCluster cluster, string compose)
    {
        await cluster.DeployAsync("shop", compose);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));
        return cluster.RunningContainers("shop_web")[0];
    }
}
