using Gantry.Cli.Output;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;

namespace Gantry.SimulatedTests.Managers;

/// <summary>Long operations go on under a new leader, and the command that follows them succeeds.</summary>
public sealed class DurableOperationTests
{
    [Fact]
    public async Task A_move_finishes_although_the_leader_dies_while_the_service_is_stopped()
    {
        await using var cluster = await StartAsync();
        cluster.Stepped += () =>
        {
            if (cluster.RunningContainers() is [] && cluster["one"].IsRunning)
                cluster["one"].PowerOff();
        };
        cluster.StartedOrEnded += _ => cluster["one"].Disconnect();

        var move = await cluster.RunAsync("volume move shop_data --to three", on: cluster["two"]);

        Assert.Contains("Copying again", move.Out, StringComparison.Ordinal);
        AssertHasOrder(cluster, "three");
    }

    [Fact]
    public async Task Cancelling_the_operation_of_a_move_starts_the_service_on_its_old_node()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("volume move shop_data --to three --detach");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

        await cluster.RunAsync("operation cancel 1 --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        AssertHasOrder(cluster, "two");
    }

    [Fact]
    public async Task A_move_ends_when_its_target_is_lost()
    {
        await using var cluster = await StartAsync();
        cluster.StartedOrEnded += _ => cluster["three"].Disconnect();

        var move = await cluster.RunAsync("volume move shop_data --to three", ExitCode.Error);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Contains("The complete data is still on two", move.Error, StringComparison.Ordinal);
        AssertHasOrder(cluster, "two");
    }

    [Fact]
    public async Task A_backup_finishes_under_the_next_leader()
    {
        await Restic.SkipIfMissingAsync();
        await using var cluster = await StartAsync();
        // The old leader waits for the volume in vain.
        cluster["one"].Disconnect(cluster["two"]);
        var powerOff = cluster.Time.Clock.GetUtcNow() + TimeSpan.FromSeconds(2);
        cluster.Stepped += () =>
        {
            if (cluster.Time.Clock.GetUtcNow() > powerOff && cluster["one"].IsRunning)
                cluster["one"].PowerOff();
        };

        var backup = await cluster.RunAsync("backup run shop_db", on: cluster["three"]);

        Assert.False(cluster["one"].IsRunning);
        Assert.Equal("42 apples", (await cluster.RunAsync($"backup cat {backup.Out.Trim()} order")).Out);
    }

    [Fact]
    public async Task A_manifest_is_applied_although_the_leader_dies_in_its_first_step()
    {
        await using var cluster = await StartAsync();
        cluster.WriteFile("web.yaml", "services: {web: {image: 'sim:stops-after-3s'}}");
        cluster.WriteFile("infra.yaml", "manifest: lab\nstacks: {a: {file: web.yaml}, b: {file: web.yaml}}");
        cluster.StartedOrEnded += _ => cluster["one"].Disconnect();

        await cluster.RunAsync("apply -f infra.yaml", on: cluster["two"]);

        Assert.Equal(
            ["a_web", "b_web", "shop_db"],
            cluster.RunningContainers().Select(container => container.Service).Order()
        );
    }

    /// <summary>Three managers. Node one leads and runs no tasks, and node two runs a database with one order.</summary>
    private static async Task<TestCluster> StartAsync()
    {
        var cluster = await TestCluster.StartAsync(nodes: 3, managers: 3);
        await cluster.RunAsync("node cordon one");
        await cluster.RunAsync("node cordon three");
        await cluster.DeployAsync(
            "shop",
            "services: {db: {image: 'sim:stops-after-3s', volumes: ['data:/d'], x-gantry: {backup: {schedule: '0 3 * * *'}}}}\nvolumes: {data: {}}"
        );
        await cluster.RunAsync("node uncordon three");
        await File.WriteAllTextAsync(cluster["two"].GetVolumePath("shop_data", "order"), "42 apples");
        return cluster;
    }

    private static void AssertHasOrder(TestCluster cluster, string node)
    {
        var database = Assert.Single(cluster.RunningContainers());
        Assert.Equal((node, "42 apples"), (database.Node.Name, File.ReadAllText(database.GetPath("order"))));
    }
}
