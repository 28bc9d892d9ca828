using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Backups;

/// <summary><c>x-gantry.backup.verify</c>, with the real restic.</summary>
public sealed class DrillTests
{
    [Fact]
    public async Task A_drill_runs_on_another_node_without_network_or_host_access_is_notified_if_it_fails_and_leaves_nothing()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@yearly', dump: dump, volumes: [data], verify: {command: check, schedule: '@daily'}}}",
            keys: "privileged: true, pid: host, cap_add: [SYS_ADMIN], ports: ['5432:5432'],"
        );
        await shop.RunAsync("backup configure --volumes off");
        var cluster = shop.Cluster;
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        var (drills, checkResult) = (new List<(TestContainer Container, string Data)>(), 0);
        cluster.StartedOrEnded += container =>
        {
            if (container.IsRunning)
                drills.Add((container, $"{container.ReadFile("/data/order")}, {container.ReadFile("/backup/dump")}"));
        };
        shop.Exec = command => command == "dump" ? new(0, "rows") : new(checkResult, "");
        await shop.BackUpAsync();
        shop.Write("second");

        await cluster.SkipAsync(TimeSpan.FromHours(25));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));

        var (drill, data) = Assert.Single(drills);
        Assert.Equal(("one", "first, rows"), (drill.Node.Name, data));
        var host = drill.Details.HostConfig;
        Assert.Equal(("none", false, null), (host.NetworkMode, host.Privileged is true, host.PidMode));
        Assert.Empty(host.CapAdd ?? []);
        Assert.DoesNotContain(drill.Details.Mounts, mount => mount.Name is "shop_data" or "shop_log");
        Assert.Null(Assert.Single(await shop.ListBackupsAsync()).Drill!.Problem);
        Assert.All((await cluster.GetAsync<ClusterStatus>("cluster status")).Backups, backup =>
            Assert.NotNull(backup.Drill?.LastSuccessAt)
        );

        checkResult = 3;
        Assert.Contains(
            "exit code 3",
            await shop.RunAsync("backup verify shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(40));
        Assert.Equal(["drill_failed shop_db Failed"], await cluster.ListConditionsAsync());
        Assert.Contains(alerts.Open, alert => alert.Kind == "drill_failed");
        Assert.Empty(Shop.ListVolumes(cluster["one"]));
        Assert.Equal(["shop_db"], cluster.RunningContainers().Select(container => container.Service));
    }

    [Fact]
    public async Task A_drill_that_has_no_backup_to_test_becomes_overdue()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: 'off', verify: {schedule: '@daily'}}}",
            nodes: 1
        );

        await shop.Cluster.SkipAsync(TimeSpan.FromHours(31));

        Assert.Equal(["drill_failed shop_db Overdue"], await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_damaged_backup_of_the_cluster_fails_its_drill()
    {
        await using var cluster = await TestCluster.StartAsync();
        var file = (await cluster.RunAsync("backup run")).Out.Trim();
        await cluster.RunAsync("backup verify cluster");

        await File.AppendAllTextAsync(file, "x", TestContext.Current.CancellationToken);

        await cluster.RunAsync("backup verify cluster", ExitCode.Error);
        Assert.Equal(["drill_failed cluster Failed"], await cluster.ListConditionsAsync());
    }
}
