using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Data;

/// <summary>Commands that move or replace the data of a volume, or give a service another volume.</summary>
public sealed class VolumeSafetyTests
{
    [Fact]
    public async Task A_restore_keeps_the_stale_copy_that_it_replaces_and_prune_leaves_it()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("volume backup shop_data backup.tar");
        Write(cluster, "order", "newer");
        await cluster.RunAsync("volume move shop_data --to three");

        // The second restore replaces only the first.
        await cluster.RunAsync("volume restore shop_data backup.tar --node two -y");
        await cluster.RunAsync("volume restore shop_data backup.tar --node two -y");
        await cluster.RunAsync("volume prune -y");

        var kept = Assert.Single(Directory.GetDirectories(cluster["two"].Engine.VolumesFolder!, "shop_data.stale*"));
        Assert.Equal("newer", Read(cluster["two"], Path.GetFileName(kept), "order"));
    }

    [Fact]
    public async Task A_forced_restore_stops_the_service_before_it_replaces_the_files()
    {
        await using var cluster = await StartAsync();
        Write(cluster, "log", "backup ");
        await cluster.RunAsync("volume backup shop_data backup.tar");

        await cluster.RunAsync("volume restore shop_data backup.tar --force -y");

        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("backup start ", Read(cluster, "log"));
    }

    [Fact]
    public async Task Nothing_runs_on_the_previous_copy_when_volume_use_returns()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("volume backup shop_data backup.tar");
        await cluster.RunAsync("volume restore shop_data backup.tar --node three -y");

        await cluster.RunAsync("volume use shop_data --node three -y");

        Assert.DoesNotContain(cluster.RunningContainers(), container => container.Node.Name == "two");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [{ Node.Name: "three" }]);
    }

    [Fact]
    public async Task A_deploy_does_not_leave_the_data_of_an_unnamed_volume_behind_unless_it_is_allowed()
    {
        await using var cluster = await StartAsync(mount: "/d");
        Write(cluster, "order", "precious");

        await cluster.DeployAsync("shop", Compose("/d", "renamed"), exitCode: ExitCode.Error);
        var refusal = (await cluster.DeployAsync("shop", Compose("data:/d"), exitCode: ExitCode.Error)).Error;
        var name = refusal.Split('`').First(part => part.StartsWith("name: ", StringComparison.Ordinal));
        await cluster.DeployAsync("shop", Compose("data:/d", "renamed", name));
        Assert.Equal("precious", Read(cluster, "order"));

        await cluster.DeployAsync("shop", Compose("/d", "renamed"), exitCode: ExitCode.Error);
        Assert.Contains(
            "volume shop_db.",
            (await cluster.DeployAsync("shop", Compose("/d", "renamed"), "--allow-empty-volumes")).Error,
            StringComparison.Ordinal
        );
        Write(cluster, "order", "disposable");
        await cluster.DeployAsync("shop", Compose("data:/d", "renamed"), "--allow-empty-volumes");
        Assert.False(File.Exists(Assert.Single(cluster.RunningContainers()).GetPath("order")));
    }

    [Fact]
    public async Task Redeploying_a_stack_reports_its_kept_data_and_prune_leaves_that_data()
    {
        await using var cluster = await StartAsync(mount: "/d");
        var kept = cluster.RunningContainers()[0].Details.Mounts[0].Name!;
        await cluster.RunAsync("stack rm shop -y");

        Assert.Contains(
            $"in volume {kept}. ",
            (await cluster.DeployAsync("shop", Compose("data:/d"), exitCode: ExitCode.Error)).Error,
            StringComparison.Ordinal
        );
        await cluster.DeployAsync("shop", Compose("data:/d"), "--allow-empty-volumes");
        await cluster.RunAsync("volume backup shop_data next.tar");
        await cluster.RunAsync("volume restore shop_next next.tar --node two -y");

        Assert.DoesNotContain("shop", (await cluster.RunAsync("volume prune -y")).Out, StringComparison.Ordinal);
        Assert.Equal("start stop ", Read(cluster["two"], kept, "log"));
        cluster.WriteFile("compose.yaml", Compose("data:/typo"));
        Assert.Contains("at /typo instead of /d", $"{await cluster.RunAsync("plan shop")}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_that_is_gone_is_not_created_again_until_it_is_restored_or_reset()
    {
        await using var cluster = await StartAsync();
        Write(cluster, "order", "older");
        await cluster.RunAsync("volume backup shop_data backup.tar");

        await DeleteDataAsync();
        await cluster.RunAsync("volume restore shop_data backup.tar -y");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [_]);
        Assert.Equal("older", Read(cluster, "order"));

        await DeleteDataAsync();
        await cluster.RunAsync("volume reset shop_data -y");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [_]);
        Assert.False(File.Exists(cluster.RunningContainers()[0].GetPath("order")));

        // The worker is down meanwhile, so that the next task is assigned before the manager learns of the loss.
        async Task DeleteDataAsync()
        {
            var ct = TestContext.Current.CancellationToken;
            var node = cluster["two"];
            node.Kill();
            foreach (var container in node.Engine.ListContainers())
                await node.Engine.Containers.RemoveAsync(container.Id, force: true, volumes: false, ct);
            await node.Engine.Volumes.RemoveAsync("shop_data", force: false, ct);
            await node.StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

            Assert.False(Directory.Exists(node.GetVolumePath("shop_data", "")));
            Assert.Contains(
                "gantry volume reset shop_data",
                (await cluster.TryRunAsync("explain shop_db")).Out,
                StringComparison.Ordinal
            );
        }
    }

    [Fact]
    public async Task A_copy_that_was_restored_on_another_node_is_stale()
    {
        await using var cluster = await StartAsync();
        await cluster.RunAsync("volume backup shop_data backup.tar");
        await cluster.RunAsync("volume restore shop_data backup.tar --node three -y");
        Write(cluster, "order", "newer");

        cluster.RunningContainers().Single().Exit(137);
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [_]);

        Assert.Equal("newer", Read(cluster, "order"));
        Assert.Equal(["three"], (await cluster.GetAsync<VolumeItem>("volume inspect shop_data")).StaleNodes);
        await cluster.RunAsync("volume rm shop_data --node two -y", ExitCode.Error);
        await cluster.RunAsync("volume rm shop_data --node three -y");
    }

    [Fact]
    public async Task A_drain_leaves_no_volume_behind()
    {
        await using var cluster = await StartAsync();

        var dryRun = await cluster.RunAsync("node drain two --dry-run", ExitCode.Error);
        var refused = await cluster.RunAsync("node drain two", ExitCode.Error);
        Assert.Contains("shop_data", refused.Error, StringComparison.Ordinal);
        Assert.Equal(refused.Error.Split("It can be")[0], dryRun.Error.Split("It can be")[0]);
        Assert.Equal("start ", Read(cluster, "log"));

        await cluster.RunAsync("node drain two --move-volumes");
        await cluster.RunAsync("node uncordon two");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [{ Node.Name: "three" }]);
        Assert.Equal("start stop start ", Read(cluster, "log"));

        // Back to the stale copy, which is kept under another name.
        var moved = await cluster.RunAsync("volume move shop_data --to two");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [{ Node.Name: "two" }]);
        Assert.Equal("start stop start stop start ", Read(cluster, "log"));
        Assert.Equal("start stop ", Read(cluster["two"], moved.Out.TrimEnd().Split(' ')[^1], "log"));
    }

    [Fact]
    public async Task A_move_right_after_a_restart_of_the_manager_waits_for_the_workers()
    {
        await using var cluster = await StartAsync();
        cluster["one"].Kill();
        await cluster["one"].StartAsync();

        await cluster.RunAsync("volume move shop_data --to three");

        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers() is [{ Node.Name: "three" }]);
    }

    [Fact]
    public async Task A_renamed_service_waits_for_the_old_one_and_several_writers_get_a_warning()
    {
        await using var cluster = await StartAsync();

        await cluster.DeployAsync("shop", Compose("data:/d", "renamed"));

        Assert.Equal("start stop start ", Read(cluster, "log"));
        Assert.Contains(
            "they share volume shop_data",
            $"{await cluster.RunAsync("service scale shop_renamed=2 --dry-run")}",
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_clone_that_takes_the_place_of_its_node_does_not_start_on_its_older_data()
    {
        await using var cluster = await StartAsync();
        var (original, clone) = (cluster["two"], cluster["three"]);
        // Gives the engine of the clone the image and the volume.
        await cluster.RunAsync("volume move shop_data --to three");
        await cluster.RunAsync("volume move shop_data --to two");
        clone.ReplaceDataDirectory(original.CopyDataDirectory());
        new FolderSnapshot(original.Engine.VolumesFolder!).WriteTo(clone.Engine.VolumesFolder!);
        var running = cluster.ListContainerIds();
        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal(running, cluster.ListContainerIds());
        await clone.StopAsync();
        await cluster.RunAsync("node update two --forget-clones");

        original.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));
        await clone.StartAsync();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(60));

        Assert.Empty(cluster.RunningContainers());
        Assert.Contains(await cluster.ListConditionsAsync(), condition =>
            condition.StartsWith("volume_unavailable shop_data", StringComparison.Ordinal)
        );
        await cluster.RunAsync("volume use shop_data --node two -y");
        await cluster.AdvanceUntilAsync(() => cluster.RunningContainers().Count == 1);
    }

    /// <summary>Runs a database on node two, which notes each start and stop in the file <c>log</c> of its volume.</summary>
    private static async Task<TestCluster> StartAsync(string mount = "data:/d")
    {
        var cluster = await TestCluster.StartAsync(nodes: 3);
        cluster.StartedOrEnded += container =>
            File.AppendAllText(container.GetPath("log"), container.IsRunning ? "start " : "stop ");
        await cluster.RunAsync("node cordon one");
        await cluster.RunAsync("node cordon three");
        await cluster.DeployAsync("shop", Compose(mount));
        await cluster.RunAsync("node uncordon three");
        return cluster;
    }

    private static string Compose(string mount, string service = "db", string volume = "") =>
        $"services: {{{service}: {{image: 'sim:stops-after-3s', volumes: ['{mount}']}}}}\nvolumes: {{data: {{{volume}}}}}";

    private static void Write(TestCluster cluster, string file, string text) =>
        File.WriteAllText(Assert.Single(cluster.RunningContainers()).GetPath(file), text);

    private static string Read(TestCluster cluster, string file) =>
        File.ReadAllText(Assert.Single(cluster.RunningContainers()).GetPath(file));

    private static string Read(TestNode node, string volume, string file) =>
        File.ReadAllText(node.GetVolumePath(volume, file));
}
