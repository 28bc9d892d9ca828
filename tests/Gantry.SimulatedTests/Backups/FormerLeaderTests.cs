using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Backups;

/// <summary>Without S3, backups are on the disk of the manager that led when they were made.</summary>
public sealed class FormerLeaderTests
{
    [Fact]
    public async Task Its_removal_needs_force_and_a_stopped_service_is_then_saved_again()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("stack stop shop");
        await PassAsync(cluster, hours: 1);
        await cluster.RunAsync("node demote one");
        await cluster.RunAsync("node drain one");

        var refusal = await cluster.RunAsync("node rm one", ExitCode.Error);
        Assert.Contains("backups of shop_db", refusal.Error, StringComparison.Ordinal);
        await cluster.RunAsync("node rm one --force");
        cluster["one"].PowerOff();
        Assert.Null((await cluster.ListAsync<VolumeItem>("volume ls")).Single().BackedUpAt);

        await PassAsync(cluster, hours: 1);
        Assert.Equal("42 apples", (await cluster.RunAsync("backup cat shop_data order")).Out);
    }

    [Fact]
    public async Task Its_damaged_repository_stays_a_condition()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("stack stop shop");
        await PassAsync(cluster, hours: 1);
        var repository = Directory.GetDirectories($"{cluster["one"].Settings.DataDirectory}/backups/restic").Single();
        foreach (var pack in Directory.GetFiles($"{repository}/shop/data", "*", SearchOption.AllDirectories))
            File.Delete(pack);
        await PassAsync(cluster, hours: 25);

        await cluster.RunAsync("cluster transfer-leader three");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        Assert.Contains("backup_failed shop StoreProblem", await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Its_last_backup_shows_that_the_volume_was_emptied()
    {
        await using var cluster = await StartAsync();
        var good = (await cluster.RunAsync("backup run shop_db")).Out.Trim();
        await cluster.RunAsync("cluster transfer-leader three");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        cluster.RunningContainers().Single().WriteFile("/d/order", "");

        await cluster.RunAsync("backup run shop_db");
        Assert.Equal(["backup_shrunk shop_db SizeFell"], await cluster.ListConditionsAsync());

        await cluster.RunAsync($"backup accept-shrink {good}");
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task Its_backup_is_neither_forgotten_nor_restored_where_the_service_cannot_run()
    {
        await using var cluster = await StartAsync();
        var backup = (await cluster.RunAsync("backup run shop_db")).Out.Trim();
        await cluster.RunAsync("cluster transfer-leader three");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        var containers = cluster.ListContainerIds();

        await cluster.RunAsync($"backup rm {backup} --yes", ExitCode.Error);
        await cluster.RunAsync("backup restore shop_data --node one --yes", ExitCode.Error);
        Assert.Equal(containers, cluster.ListContainerIds());

        var refusal = await cluster.RunAsync("backup restore shop_data --yes", ExitCode.Error);
        await cluster.RunAsync(refusal.Error.Split(": gantry ")[^1].Trim());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        await cluster.RunAsync("backup restore shop_data --yes");
    }

    [Fact]
    public async Task Its_backups_do_not_count_while_it_is_down()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("backup run shop_db");

        cluster["one"].PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Null((await cluster.ListAsync<VolumeItem>("volume ls")).Single().BackedUpAt);
    }

    [Fact]
    public async Task Its_backup_of_the_cluster_does_not_fail_the_drill_of_the_next_leader()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.RunAsync("backup configure --schedule off");
        await cluster.RunAsync("backup run");
        await cluster.RunAsync("cluster transfer-leader three");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(20));

        await PassAsync(cluster, hours: 25);

        Assert.DoesNotContain("drill_failed cluster Failed", await cluster.ListConditionsAsync());
    }

    private static async Task PassAsync(TestCluster cluster, int hours)
    {
        await cluster.SkipAsync(TimeSpan.FromHours(hours));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
    }

    private static async Task<TestCluster> StartAsync()
    {
        await Restic.SkipIfMissingAsync();
        var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.DeployAsync(
            "shop",
            """
            services:
              db:
                image: sim:runs
                volumes: ["data:/d"]
                deploy: {placement: {constraints: [node.hostname == two]}}
                x-gantry: {backup: {schedule: "@hourly"}}
            volumes: {data: {}}
            """
        );
        cluster.RunningContainers().Single().WriteFile("/d/order", "42 apples");
        return cluster;
    }
}
