using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Volumes;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing.Engine;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Backups;

/// <summary><c>x-gantry.standby</c> and <c>gantry volume failover</c>.</summary>
public sealed class StandbyTests
{
    private const string Policy = "{standby: {interval: 1m}}";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(65);

    [Fact]
    public async Task A_failover_is_offered_says_what_it_loses_and_keeps_the_copy_of_the_old_home()
    {
        await using var shop = await Shop.StartAsync(Policy);
        var (cluster, spare) = (shop.Cluster, shop.Cluster["one"]);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await cluster.AdvanceAsync(Interval);
        shop.Write("synced");
        await cluster.AdvanceAsync(Interval);
        Assert.Contains(
            "volume move",
            await shop.RunAsync("volume failover shop_data --yes", ExitCode.Error),
            StringComparison.Ordinal
        );

        shop.Home.Disconnect();
        shop.Write("lost");
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(5));

        const string Command = "gantry volume failover shop_data";
        Assert.Equal(shop.Home, Assert.Single(cluster.RunningContainers("shop_db")).Node);
        Assert.Contains(Command, (await cluster.TryRunAsync("explain shop_db")).Out, StringComparison.Ordinal);
        Assert.Contains(alerts.Open, alert => alert.Reason.Contains(Command, StringComparison.Ordinal));
        var unasked = await shop.RunAsync("volume failover shop_data", ExitCode.Usage);
        Assert.Matches(@"will be lost: about \d+ s[^$]*may still be writing", unasked);

        await shop.RunAsync("volume failover shop_data --yes");
        Assert.Equal(["synced", "synced"], Shop.Read(spare));
        shop.Home.Reconnect();
        await cluster.AdvanceAsync(2 * Interval);

        Assert.Equal(spare, Assert.Single(cluster.RunningContainers("shop_db")).Node);
        Assert.Equal(["lost", "lost"], Shop.Read(shop.Home));
        Assert.Equal(["shop_data", "shop_log"], Shop.ListVolumes(spare));
        Assert.Equal("two", await FindStandbyNodeAsync(cluster));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_failover_after_a_deploy_does_not_need_the_registry()
    {
        await using var shop = await Shop.StartAsync("{standby: {interval: 1h}}");
        var cluster = shop.Cluster;
        await cluster.AdvanceAsync(2 * Interval);
        cluster.AddImage("db2", _ => new SimulatedImage());

        await cluster.DeployAsync(
            "shop",
            Shop.Compose("{standby: {interval: 1h}}").Replace("image: db", "image: db2", StringComparison.Ordinal)
        );
        await cluster.AdvanceAsync(Interval);

        cluster["one"].Engine.AddRemoteImage("db2", new SimulatedImage { PullError = "connection refused" });
        shop.Home.PowerOff();
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(2));
        await shop.RunAsync("volume failover shop_data --yes");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(cluster["one"], Assert.Single(cluster.RunningContainers("shop_db")).Node);
    }

    [Fact]
    public async Task An_image_that_was_pruned_beside_the_copy_comes_back()
    {
        await using var shop = await Shop.StartAsync(Policy);
        var (images, ct) = (shop.Cluster["one"].Engine.Images, TestContext.Current.CancellationToken);
        await shop.Cluster.AdvanceAsync(3 * Interval);
        var image = Assert.Single(await images.ListAsync(EngineObjectFilter.None, ct)).Id;
        await images.RemoveAsync(image, force: true, ct);

        await shop.Cluster.AdvanceAsync(Interval);

        Assert.Equal(image, Assert.Single(await images.ListAsync(EngineObjectFilter.None, ct)).Id);
    }

    [Fact]
    public async Task A_damaged_block_is_repaired_in_place_by_the_sync_that_finds_it()
    {
        await using var shop = await Shop.StartAsync("{standby: {interval: 1h}}");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
        var file = shop.Cluster["one"].GetVolumePath("shop_data.standby", "order");
        var modified = File.GetLastWriteTimeUtc(file);
        await using var opened = File.Open(file, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        RandomAccess.Write(opened.SafeFileHandle, "w"u8, 0);
        File.SetLastWriteTimeUtc(file, modified);

        await shop.Cluster.SkipAsync(TimeSpan.FromDays(1));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        Assert.Equal('f', opened.ReadByte());
        Assert.Contains("volume.standby_repaired", await shop.RunAsync("events"), StringComparison.Ordinal);
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await shop.RunAsync("volume failover shop_data --yes");
        Assert.Equal(["first", "first"], Shop.Read(shop.Cluster["one"]));
    }

    [Fact]
    public async Task A_sync_whose_pause_does_not_hold_changes_no_copy_and_becomes_a_condition()
    {
        await using var shop = await Shop.StartAsync(Policy);
        var cluster = shop.Cluster;
        await cluster.AdvanceAsync(Interval);
        var earlier = (await shop.RunAsync("events")).Split('\n');
        Assert.Contains(earlier, line => line.Contains("volume.standby_ready", StringComparison.Ordinal));

        shop.Write("torn");
        shop.Home.Engine.Gate.Fault = call =>
            call.Operation == "pause container" ? EngineFaultInjector.Broken(call) : null;
        await cluster.AdvanceAsync(TimeSpan.FromMinutes(5));
        Assert.Equal(["standby_behind shop_db Failed"], await cluster.ListConditionsAsync());
        Assert.Single((await shop.RunAsync("events")).Split('\n').Skip(earlier.Length), line =>
            line.Contains("volume.standby_failed", StringComparison.Ordinal)
        );
        Assert.Equal(["first", "first"], ReadStandby(cluster["one"]));

        shop.Home.Engine.Gate.Fault = _ => null;
        await cluster.AdvanceAsync(Interval);
        Assert.Equal(["torn", "torn"], ReadStandby(cluster["one"]));
        Assert.Empty(await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_drain_goes_to_the_standby_copy_and_sends_only_the_rest()
    {
        await using var shop = await Shop.StartAsync(Policy, nodes: 3);
        var (cluster, large) = (shop.Cluster, new byte[4 << 20]);
        await File.WriteAllBytesAsync(
            shop.Home.GetVolumePath("shop_data", "large"),
            large,
            TestContext.Current.CancellationToken
        );
        await cluster.AdvanceAsync(2 * Interval);
        var target = cluster[(await FindStandbyNodeAsync(cluster))!];
        shop.Write("last");

        await shop.RunAsync("node drain three --move-volumes");

        var move = (await cluster.GetAsync<VolumeItem>("volume inspect shop_data")).Move!;
        Assert.Equal((VolumeMovePhase.Succeeded, target.Name), (move.Phase, move.To));
        Assert.True(move.CopiedBytes < large.Length, "The unchanged file was sent again.");
        Assert.Equal(["last", "last"], Shop.Read(target));
        Assert.Equal(
            large,
            await File.ReadAllBytesAsync(
                target.GetVolumePath("shop_data", "large"),
                TestContext.Current.CancellationToken
            )
        );
    }

    [Fact]
    public async Task A_copy_that_was_changed_is_sent_again_and_one_that_is_not_wanted_is_removed()
    {
        await using var shop = await Shop.StartAsync(Policy);
        var (cluster, spare) = (shop.Cluster, shop.Cluster["one"]);
        await cluster.AdvanceAsync(Interval);

        File.Delete(spare.GetVolumePath("shop_log.standby", "order"));
        await cluster.AdvanceAsync(2 * Interval);
        Assert.Equal(["first", "first"], ReadStandby(spare));

        await shop.DeployAsync("{}");
        await cluster.AdvanceAsync(Interval);
        Assert.Empty(Shop.ListVolumes(spare));
    }

    [Fact]
    public async Task A_failover_needs_no_backup_although_one_is_newer_and_the_next_copy_does_not_wait_for_the_interval()
    {
        await using var shop = await Shop.StartAsync("{standby: {interval: 1h}, backup: {schedule: 'off'}}");
        var (cluster, spare) = (shop.Cluster, shop.Cluster["one"]);
        await cluster.SkipAsync(TimeSpan.FromHours(1));
        await cluster.AdvanceAsync(Interval);
        var backup = await shop.BackUpAsync();
        Directory.Delete($"{shop.Repository}/data", recursive: true);
        shop.Home.PowerOff();
        await cluster.AdvanceAsync(Interval);

        var result = await cluster.RunAsync("volume failover shop_data --yes");

        Assert.Contains($"gantry backup restore {backup}", result.Error, StringComparison.Ordinal);
        Assert.Equal(["first", "first"], Shop.Read(spare));
        Assert.Contains(await cluster.ListConditionsAsync(), c =>
            c.StartsWith("standby_behind", StringComparison.Ordinal)
        );
        await shop.Home.StartAsync();
        await cluster.AdvanceAsync(2 * Interval);
        Assert.Equal(["first", "first"], ReadStandby(shop.Home));
    }

    [Fact]
    public async Task A_failover_refuses_a_copy_that_has_lost_a_file()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.Cluster.AdvanceAsync(Interval);
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(Interval);

        File.Delete(shop.Cluster["one"].GetVolumePath("shop_log.standby", "order"));

        Assert.Matches(
            "shop_log.standby.* changed after the last sync",
            await shop.RunAsync("volume failover shop_data --yes", ExitCode.Error)
        );
    }

    [Fact]
    public async Task A_command_waits_for_the_pause_of_a_sync()
    {
        await using var shop = await Shop.StartAsync(Policy);
        shop.Home.Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == "resume container" ? 5 : 0);
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.RunningContainers("shop_db")[0].Details.State.Paused);

        await shop.RunAsync("exec shop_db true");
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task After_a_reset_the_last_copy_is_kept_on_whichever_node_the_service_starts(string cordoned)
    {
        await using var shop = await StartWithLostHomeAsync();
        await shop.RunAsync($"node cordon {cordoned}");

        var reset = await shop.Cluster.RunAsync("volume reset shop_data --yes");
        Assert.Contains("again with the old data", reset.Error, StringComparison.Ordinal);
        await shop.RunAsync("volume reset shop_log --yes");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.RunningContainers("shop_db").Count == 1);
        await shop.RunAsync($"node uncordon {cordoned}");
        await shop.Cluster.AdvanceAsync(3 * Interval);

        Assert.Equal(["first", "first"], ReadKept(shop));
        Assert.Contains("A failover would use it", reset.Error, StringComparison.Ordinal);
        Assert.Contains("shop_data.stale-", await shop.RunAsync("events"), StringComparison.Ordinal);
        Assert.NotNull(await FindStandbyNodeAsync(shop.Cluster));
    }

    [Fact]
    public async Task A_deploy_that_would_start_empty_beside_the_last_copy_needs_consent_and_keeps_it()
    {
        await using var shop = await StartWithLostHomeAsync();
        var removal = await shop.RunAsync("node rm three", ExitCode.Error);
        await shop.RunAsync("node rm three --force");
        await shop.RunAsync("stack rm shop --yes");

        var refusal = await shop.RunAsync("deploy shop --yes", ExitCode.Error);
        await shop.RunAsync("deploy shop --yes --allow-empty-volumes");
        await shop.Cluster.AdvanceAsync(3 * Interval);

        Assert.Equal(["first", "first"], ReadKept(shop));
        Assert.Contains("gantry volume use shop_data --copy shop_data.standby", refusal, StringComparison.Ordinal);
        Assert.Contains("gantry volume failover shop_data", removal, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_removed_stack_gets_its_data_back_from_an_export_of_the_last_copy()
    {
        await using var shop = await StartWithLostHomeAsync();
        await shop.RunAsync("node rm three --force");
        await shop.RunAsync("stack rm shop --yes");

        foreach (var volume in (string[])["shop_data", "shop_log"])
        {
            var file = shop.Cluster.GetClientPath($"{volume}.tar");
            await shop.RunAsync($"volume backup {volume}.standby {file}");
            await shop.RunAsync($"volume restore {volume} {file} --node one --yes");
        }

        await shop.DeployAsync(Policy);
        Assert.Equal("first", Assert.Single(shop.Cluster.RunningContainers()).ReadFile("/data/order"));
    }

    [Fact]
    public async Task A_prune_keeps_the_copy_of_a_removed_stack_while_the_home_is_off()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.Cluster.AdvanceAsync(Interval);
        await shop.RunAsync("stack rm shop --yes");
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(Interval);

        await shop.Cluster.TryRunAsync("volume prune --yes");
        Assert.Equal(["first", "first"], ReadStandby(shop.Cluster["one"]));

        await shop.Home.StartAsync();
        await shop.Cluster.AdvanceAsync(Interval);
        await shop.RunAsync("volume prune --yes");
        Assert.All(shop.Cluster.Nodes, node => Assert.Empty(Shop.ListVolumes(node)));
    }

    [Fact]
    public async Task A_copy_goes_on_following_the_same_data_after_a_restart_or_a_new_deploy()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.Cluster.AdvanceAsync(Interval);
        await shop.RunAsync("stack rm shop --yes");
        await shop.DeployAsync(Policy);
        shop.Home.Kill();
        await shop.Home.StartAsync();

        shop.Write("second");
        await shop.Cluster.AdvanceAsync(2 * Interval);

        Assert.Equal(["second", "second"], ReadStandby(shop.Cluster["one"]));
        Assert.Empty(ReadKept(shop));
    }

    [Fact]
    public async Task A_removed_stack_finds_the_data_of_its_folder_again_beside_the_standby_copy()
    {
        const string Compose =
            "services: {db: {image: 'sim:runs', volumes: ['./data:/data'], x-gantry: {standby: {interval: 20s}}}}";
        await using var cluster = await TestCluster.StartAsync(nodes: 2);
        await cluster.DeployAsync("shop", Compose);
        cluster.RunningContainers().Single().WriteFile("/data/order", "first");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(45));
        await cluster.RunAsync("stack rm shop --yes");

        await cluster.DeployAsync("shop", Compose);

        Assert.Equal("first", cluster.RunningContainers().Single().ReadFile("/data/order"));
    }

    private static async Task<Shop> StartWithLostHomeAsync()
    {
        var shop = await Shop.StartAsync(Policy, nodes: 3);
        await shop.Cluster.AdvanceAsync(Interval);
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(Interval);
        return shop;
    }

    private static IEnumerable<string> ReadKept(Shop shop) =>
        shop
            .Cluster.Nodes.Where(node => Directory.Exists(node.Engine.VolumesFolder))
            .SelectMany(node =>
                Shop.ListVolumes(node)
                    .Where(volume => SetAsideVolumeName.FindOriginal(volume) is not null)
                    .Select(volume => File.ReadAllText(node.GetVolumePath(volume, "order")))
            );

    private static string[] ReadStandby(TestNode node) =>
        [
            .. ((string[])["shop_data.standby", "shop_log.standby"]).Select(volume =>
                File.ReadAllText(node.GetVolumePath(volume, "order"))
            ),
        ];

    private static async Task<string?> FindStandbyNodeAsync(TestCluster cluster)
    {
        var volume = await cluster.GetAsync<VolumeItem>("volume inspect shop_data");
        return volume
            .Copies.FirstOrDefault(copy => copy is { Kind: Model.Volumes.DataCopyKind.Standby, At: not null })
            ?.Node;
    }
}
