using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.SimulatedTests.Simulation;
using Gantry.Testing;
using Gantry.Worker.Docker;

namespace Gantry.SimulatedTests.Data;

/// <summary>A single server whose engine and data directory share a small disk.</summary>
[Trait(Needs.Name, Needs.Root)]
public sealed class DiskPressureTests
{
    [Fact]
    public async Task Blocks_that_only_root_can_use_do_not_count_as_free()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64, reservedPercent: 20);
        await using var cluster = await StartAsync(disk);

        disk.Fill(leaving: 4 << 20);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["disk_filling one DiskUsageHigh"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_disk_that_runs_out_of_inodes_is_filling_although_it_has_space()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64, inodes: 1024);
        await using var cluster = await StartAsync(disk);

        foreach (var index in Enumerable.Range(0, 880))
            await File.WriteAllTextAsync($"{disk.Folder}/{index}", "", TestContext.Current.CancellationToken);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["disk_filling one DiskUsageHigh"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_manager_that_can_create_no_file_is_not_healthy()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64, inodes: 1024);
        await using var cluster = await StartAsync(disk);

        Assert.Throws<IOException>(() =>
        {
            foreach (var index in Enumerable.Range(0, 1024))
                File.Create($"{disk.Folder}/{index}").Dispose();
        });

        await cluster.RunAsync("health", ExitCode.Error);
        Assert.Contains("store_unwritable cluster StoreProblem", await cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("one")]
    [InlineData("two")]
    public async Task The_data_directory_of_a_leader_or_follower_is_watched_if_the_engine_has_another_disk(
        string leader
    )
    {
        await using var cluster = await TestCluster.StartAsync();
        var disk = await cluster["one"].MoveToSmallDiskAsync();
        var engine = cluster["one"].Engine;
        engine.Info = engine.Info with { DockerRootDir = null };
        await cluster["one"].RestartEngineAsync();
        await AddManagersAsync(cluster);
        if (leader != "one")
            await cluster.RunAsync($"cluster transfer-leader {leader}");

        disk.Fill(leaving: 4 << 20);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["disk_filling one DiskUsageHigh"], await cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_leader_with_a_full_disk_hands_over_even_if_it_can_still_write()
    {
        await using var cluster = await TestCluster.StartAsync();
        var disk = await cluster["one"].MoveToSmallDiskAsync(reservedPercent: 10);
        await AddManagersAsync(cluster);

        disk.Fill();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var managers = (await cluster.GetAsync<ClusterStatus>("cluster status")).Managers;
        Assert.NotEqual("one", managers.Single(manager => manager.Role == ManagerItem.Leader).Node);
    }

    [Fact]
    public async Task The_leadership_is_not_transferred_to_a_manager_with_a_full_disk()
    {
        await using var cluster = await TestCluster.StartAsync();
        var disk = await cluster["one"].MoveToSmallDiskAsync(reservedPercent: 10);
        await AddManagersAsync(cluster);
        disk.Fill();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));

        var refused = await cluster.TryRunAsync("cluster transfer-leader one");

        Assert.NotEqual(0, refused.ExitCode);
        Assert.Contains("The disk of manager one is full", refused.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_manager_with_a_full_disk_survives_its_demotion()
    {
        await using var cluster = await TestCluster.StartAsync();
        var full = cluster["one"];
        await full.MoveToSmallDiskAsync();
        await AddManagersAsync(cluster);

        full.FillDisk(affectsEngine: false);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        await cluster.RunAsync("node demote one", on: cluster["two"]);
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.True(full.IsRunning);

        full.FreeDisk();
        await cluster.AdvanceUntilAsync(() => !Directory.Exists($"{full.Settings.DataDirectory}/keys"));
    }

    [Theory]
    [InlineData(true, false, "v3 v4 v5")]
    [InlineData(true, true, "v3 v4 v5")]
    [InlineData(false, true, "v1 v2 v3 v4 v5")]
    public async Task Images_of_old_releases_leave_a_full_disk_if_their_registry_has_them(
        bool isInRegistry,
        bool prunes,
        string left
    )
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64);
        await using var cluster = await StartAsync(disk);
        var engine = cluster["one"].Engine;
        for (var version = 1; version <= 5; version++)
            await cluster.DeployAsync("shop", $"services:\n  web: {{image: 'sim:v{version}'}}");
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
        await cluster.RunAsync("image prune --yes");
        Assert.Equal("v1 v2 v3 v4 v5", await ListTagsAsync());
        engine.Gate.Fault = call =>
            !isInRegistry && call.Operation.Contains("registry", StringComparison.Ordinal)
                ? EngineException.CreateRefused(null, call, "manifest unknown")
                : null;

        disk.Fill(leaving: 4 << 20);
        await (prunes ? cluster.RunAsync("image prune --yes") : cluster.AdvanceAsync(TimeSpan.FromSeconds(70)));

        // The stopped containers of v3 and v4 are kept for their logs.
        Assert.Equal(left, await ListTagsAsync());

        async Task<string> ListTagsAsync()
        {
            var images = await engine.Images.ListAsync(EngineObjectFilter.None, TestContext.Current.CancellationToken);
            return string.Join(
                ' ',
                images.SelectMany(image => image.RepoTags).Select(tag => tag.Split(':')[1]).Order()
            );
        }
    }

    [Fact]
    public async Task A_disk_that_is_suddenly_full_is_notified_once_and_stops_the_heartbeat()
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64);
        await using var cluster = await StartAsync(disk);
        await using var alerts = await AlertReceiver.StartAsync(cluster);
        await alerts.AddHeartbeatAsync(cluster);

        disk.Fill();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(130));

        Assert.Equal(["store_unwritable one"], alerts.Keys);
        Assert.Equal(1, alerts.Heartbeats);
        Assert.Contains("store_unwritable cluster StoreProblem", await cluster.ListConditionsAsync());
        disk.Free();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(80));
        Assert.Equal(["store_unwritable one", "over store_unwritable one"], alerts.Keys);
        Assert.True(alerts.Heartbeats > 1);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_stack_that_takes_every_free_block_can_be_removed_and_the_reserve_returns(bool isSparseCopy)
    {
        await using var disk = await Ext4Disk.MountAsync(mebibytes: 64);
        await using var cluster = await StartAsync(disk);
        await cluster.DeployAsync("noisy", "services: {web: {image: 'sim:stops-after-5s'}}");
        var reserve = $"{cluster["one"].Settings.StorePath}.reserve";
        var size = new FileInfo(reserve).Length;
        if (isSparseCopy)
        {
            cluster["one"].Kill();
            await using (var copy = File.Create(reserve))
                copy.SetLength(size);
            await cluster["one"].StartAsync();
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        }

        cluster.Stepped += Fill;
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(90));

        var refused = await cluster.TryRunAsync("service scale noisy_web=2");
        Assert.Contains("is full", refused.Error, StringComparison.Ordinal);
        await cluster.RunAsync("stack rm noisy --yes");

        Assert.Empty(cluster["one"].Engine.ListContainers());
        cluster.Stepped -= Fill;
        disk.Free();
        await cluster.AdvanceUntilAsync(() => new FileInfo(reserve).Length == size);

        void Fill() => disk.Fill();
    }

    private static async Task<TestCluster> StartAsync(Ext4Disk disk)
    {
        var cluster = await TestCluster.StartAsync();
        var node = cluster["one"];
        node.Kill();
        node.Settings = node.Settings with { DataDirectory = $"{disk.Folder}/data" };
        node.Engine.Info = node.Engine.Info with { DockerRootDir = disk.Folder };
        await node.StartAsync();
        return cluster;
    }

    private static async Task AddManagersAsync(TestCluster cluster)
    {
        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.JoinAsync(cluster.AddMachine());
        await cluster.RunAsync("node promote two three");
    }
}
