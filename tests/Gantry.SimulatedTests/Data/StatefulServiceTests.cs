using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;

namespace Gantry.SimulatedTests.Data;

/// <summary>What a single database needs: its name, time for its first start, and one migration at a time.</summary>
public sealed class StatefulServiceTests
{
    [Fact]
    public async Task A_slot_with_a_volume_keeps_its_hostname_through_a_crash_an_update_and_a_removal()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1"));

        cluster.RunningContainers().Single().Exit(1);
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 1);
        await cluster.DeployAsync("shop", Compose("sim:v2"));
        await cluster.RunAsync("stack rm shop --yes");
        await cluster.DeployAsync("shop", Compose("sim:v2"));

        Assert.Equal(["shop-db-1"], cluster.History.Select(container => container.Details.Config.Hostname).Distinct());
    }

    [Fact]
    public async Task The_hostname_follows_the_data_into_a_drill_a_renamed_service_and_a_restored_stack()
    {
        const string Policy = "{backup: {schedule: 'off', verify: {command: check}}}";
        await using var shop = await Backups.Shop.StartAsync(Policy, nodes: 1);
        var cluster = shop.Cluster;
        await shop.BackUpAsync();

        await shop.RunAsync("backup verify shop_db");
        await shop.RunAsync("backup restore shop --as staging");
        await cluster.DeployAsync("staging", Backups.Shop.Compose("{}"));
        await cluster.DeployAsync(
            "shop",
            Backups.Shop.Compose("{}").Replace("  db:", "  queue:", StringComparison.Ordinal)
        );

        Assert.Equal(4, cluster.History.DistinctBy(container => container.Service).Count());
        Assert.All(cluster.History, container => Assert.Equal("shop-db-1", container.Details.Config.Hostname));
    }

    [Fact]
    public async Task A_running_slot_keeps_the_hostname_that_the_engine_gave_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", "services: {db: {image: 'sim:v1'}}");
        var first = cluster.RunningContainers().Single();

        await cluster.DeployAsync("shop", Compose("sim:v1"));
        await cluster.DeployAsync("shop", Compose("sim:v2"));

        Assert.Equal(first.Id[..12], cluster.RunningContainers().Single().Details.Config.Hostname);
    }

    [Fact]
    public async Task A_first_import_may_take_longer_than_the_health_check_allows()
    {
        await using var cluster = await TestCluster.StartAsync();

        await cluster.DeployAsync("shop", Compose("sim:unhealthy-after-5s.healthy-after-40s"));

        Assert.Single(cluster.History);
    }

    [Theory]
    [InlineData("sim:unhealthy-after-5s", 30)]
    [InlineData("sim:healthy-after-1s.unhealthy-after-10s", 10)]
    public async Task An_unhealthy_database_is_replaced_at_its_deadline_or_at_once_if_it_was_healthy(
        string image,
        int seconds
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(image, "x-gantry: {release: {progress_deadline: 30s}}"), "--detach");

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(seconds - 2));
        Assert.Single(cluster.History);

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Contains(cluster.History, container => !container.IsRunning);
    }

    [Theory]
    [InlineData("x-gantry: {release: {pre_deploy: migrate}}}")]
    [InlineData("depends_on: {job: {condition: service_completed_successfully}}}, job: *base")]
    public async Task A_migration_on_a_silent_node_runs_again_only_after_the_node_was_removed(string rest)
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        var compose =
            "x-base: &base {image: 'sim:v1', deploy: {placement: {constraints: [node.role == worker]}}}\n"
            + $"services: {{app: {{<<: *base, {rest}}}";
        await cluster.DeployAsync("shop", compose, "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        var first = cluster.RunningContainers().Single();

        first.Node.Disconnect();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Contains(
            $"gantry node rm {first.Node}",
            (await cluster.RunAsync("deployment inspect shop")).Out,
            StringComparison.Ordinal
        );
        await cluster.DeployAsync("shop", compose.Replace("v1", "v2", StringComparison.Ordinal), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal([first.Id], cluster.ListContainerIds());

        first.Node.PowerOff();
        await cluster.RunAsync($"node rm {first.Node}");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers(first.Service).Count == 1);
    }

    [Theory]
    [InlineData("", "SIGTERM")]
    [InlineData("stop_signal: SIGINT", "SIGINT")]
    public async Task Every_container_has_a_stop_signal(string setting, string signal)
    {
        await using var cluster = await TestCluster.StartAsync();

        await cluster.DeployAsync("shop", Compose("sim:v1", setting));

        Assert.Equal(signal, cluster.RunningContainers().Single().Details.Config.StopSignal);
    }

    [Fact]
    public async Task The_removal_of_a_live_node_names_its_data_and_stops_its_containers()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Compose("sim:v1", "deploy: {placement: {constraints: [node.name == two]}}"));

        var refused = await cluster.RunAsync("node rm two", ExitCode.Error);

        var planned = await cluster.RunAsync("node rm two --force --dry-run");
        var forced = await cluster.RunAsync("node rm two --force");
        Assert.Contains("again with the old data", forced.Error, StringComparison.Ordinal);

        Assert.All([refused, planned, forced], run =>
            Assert.Contains("only copy of the data of volume shop_data", run.Error, StringComparison.Ordinal)
        );
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is []);
    }

    [Theory]
    [InlineData("signal", 1)]
    [InlineData("reboot", 1)]
    [InlineData("reload", 0)]
    [InlineData("worker restart", 0)]
    public async Task Exit_code_0_is_a_completion_unless_the_container_was_stopped(string cause, int running)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:stops-after-1s", "restart: on-failure"));
        var db = cluster.RunningContainers().Single();
        var isWatched = cause is "signal" or "reload";

        await (
            isWatched
                ? db.Node.Engine.Containers.KillAsync(
                    db.Id,
                    cause == "signal" ? "15" : "1",
                    TestContext.Current.CancellationToken
                )
                : db.Node.StopAsync()
        );
        db.Exit(0);
        if (cause == "reboot")
            db.Node.PowerOff();
        if (!isWatched)
            await db.Node.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal(running, cluster.RunningContainers().Count);
    }

    [Fact]
    public async Task A_task_without_a_port_becomes_healthy_although_the_engine_never_checks_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        cluster.AddImage("db", _ => new SimulatedImage { HealthyAfter = TimeSpan.FromDays(1) });
        cluster["one"].Kernel.AreContainersListening = false;

        await cluster.DeployAsync("shop", Compose("db", "healthcheck: {test: ping, interval: 5s}"), "--timeout 30s");

        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task An_early_health_check_waits_for_a_listening_port()
    {
        await using var cluster = await TestCluster.StartAsync();
        var checks = 0;
        cluster.AddImage("db", _ => new SimulatedImage { Exec = _ => new(0, $"{++checks}") });
        cluster["one"].Kernel.AreContainersListening = false;

        await cluster.DeployAsync("shop", Compose("db", "healthcheck: {test: ping}"), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(0, checks);

        cluster["one"].Kernel.AreContainersListening = true;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(0.5));
        Assert.Equal(1, checks);
    }

    [Theory]
    [InlineData("", "sim:v2")]
    [InlineData("x-gantry: {release: {drain: 5s}}", "sim:v1")]
    public async Task The_last_replica_waits_for_open_connections_only_on_request(string setting, string image)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", setting));
        cluster["one"].Kernel.Connections = 1;

        await cluster.DeployAsync("shop", Compose("sim:v2", setting), "--detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        Assert.Equal(image, cluster.RunningContainers().Single().Details.Config.Image);
    }

    [Fact]
    public async Task A_slot_with_a_volume_keeps_its_address_although_others_start_before_it()
    {
        await using var cluster = await TestCluster.StartAsync();
        var compose = Compose("sim:v1", "}, web: {image: 'sim:v1', deploy: {replicas: 0}");
        await cluster.DeployAsync("shop", compose);

        await cluster.RunAsync("service restart shop_db");
        await cluster.RunAsync("service scale shop_db=0");
        await cluster.RunAsync("service scale shop_web=3");
        cluster["one"].Kill();
        await cluster["one"].StartAsync();
        await cluster.RunAsync("service scale shop_db=1");

        var starts = cluster.History.Where(container => container is { Service: "shop_db", IsRunning: true });
        Assert.Equal(
            3,
            Assert.Single(starts.CountBy(db => db.Details.NetworkSettings.Networks["shop_default"].IpAddress!)).Value
        );
    }

    [Fact]
    public async Task With_stop_after_alone_a_service_never_runs_twice()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3);
        cluster.AddImage("app", _ => new SimulatedImage { StopsAfter = TimeSpan.FromSeconds(9) });
        await cluster.DeployAsync(
            "shop",
            "services: {app: {image: app, x-gantry: {node_loss: {stop_after: 15s}}, deploy: {placement: {constraints: [node.role == worker]}}}}"
        );
        var first = cluster.RunningContainers().Single();

        first.Node.Disconnect();
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Exists(app => app.Node != first.Node));

        Assert.Single(cluster.RunningContainers());
    }

    [Fact]
    public async Task A_start_deletes_what_a_power_cut_has_left_of_a_backup()
    {
        await using var cluster = await TestCluster.StartAsync();
        var folder = Directory.CreateDirectory($"{cluster["one"].Settings.DataDirectory}/backups/volume");
        foreach (var name in (string[])[".partial", "complete"])
            await File.Create($"{folder}/{name}").DisposeAsync();

        cluster["one"].PowerOff();
        await cluster["one"].StartAsync();

        Assert.Equal("complete", Assert.Single(folder.GetFiles()).Name);
    }

    [Fact]
    public async Task Shutdowns_of_the_engine_use_up_no_restart_attempts()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose("sim:v1", "restart: 'on-failure:1'"));
        var engine = cluster["one"].Engine;

        for (var round = 0; round < 2; round++)
        {
            await engine.Containers.KillAsync(
                cluster.RunningContainers().Single().Id,
                "15",
                TestContext.Current.CancellationToken
            );
            engine.Gate.Fault = call =>
                $"{call}".Contains("volume", StringComparison.Ordinal)
                    ? SimulatedErrorFactory.ServerError(call, "database not open")
                    : null;
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            engine.Gate.Fault = _ => null;
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

            Assert.Single(cluster.RunningContainers());
        }
    }

    private static string Compose(string image, string more = "") =>
        $"services: {{db: {{image: '{image}', volumes: ['data:/data'], {more}}}}}\nvolumes: {{data: }}";
}
