using Gantry.SimulatedTests.Simulation;

namespace Gantry.SimulatedTests.Data;

/// <summary>An explicit <c>order: start-first</c> for a single replica with a volume.</summary>
public sealed class StartFirstVolumeTests
{
    private const string Notice = "stop before the new ones start";

    [Theory]
    [InlineData("photos/cat.jpg", 2)]
    [InlineData("app.sqlite3", 1)]
    [InlineData("state/Store.DB", 1)]
    [InlineData("index/LOCK", 1)]
    [InlineData("a/b/c/d/write.lock", 1)]
    [InlineData("pg/PG_VERSION", 1)]
    public async Task The_tasks_overlap_unless_the_volume_has_a_store_or_a_lock(string file, int mostAtOnce)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(1));
        var path = cluster.Nodes[0].GetVolumePath("shop_uploads", file);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllTextAsync(path, "data", TestContext.Current.CancellationToken);
        var counts = WatchContainerCounts(cluster);

        var result = await cluster.DeployAsync("shop", Compose(2));

        Assert.DoesNotContain(Notice, result.Error, StringComparison.Ordinal);
        Assert.Equal(mostAtOnce, counts.Max());
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("start-first", "driver_opts: {type: tmpfs, device: tmpfs}")]
    public async Task They_do_not_by_default_or_if_the_node_cannot_see_the_files(string order, string volume)
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(1, order, volume));
        var counts = WatchContainerCounts(cluster);

        await cluster.DeployAsync("shop", Compose(2, order, volume));

        Assert.Equal(1, counts.Max());
    }

    [Fact]
    public async Task A_service_whose_order_was_overruled_stops_first_until_the_change_is_accepted()
    {
        await using var cluster = await TestCluster.StartAsync();
        await cluster.DeployAsync("shop", Compose(1));
        await cluster
            .Nodes[0]
            .DamageStoreAsync(tx => tx.Put(tx.State.FindService("shop", "web")! with { MayOverlapOnVolume = false }));
        var counts = WatchContainerCounts(cluster);

        var overruled = await cluster.DeployAsync("shop", Compose(2));
        var mostBefore = counts.Max();
        await cluster.DeployAsync("shop", Compose(3), "--accept start-first:shop_web");
        var later = await cluster.DeployAsync("shop", Compose(4));

        Assert.Contains("--accept start-first:shop_web", overruled.Error, StringComparison.Ordinal);
        Assert.DoesNotContain(Notice, later.Error, StringComparison.Ordinal);
        Assert.Equal((1, 2), (mostBefore, counts.Max()));
    }

    private static HashSet<int> WatchContainerCounts(TestCluster cluster)
    {
        HashSet<int> counts = [];
        cluster.Stepped += () => counts.Add(cluster.RunningContainers().Count);
        return counts;
    }

    private static string Compose(int version, string order = "start-first", string volume = "") =>
        $$$"""
            services:
              web:
                image: sim:stops-after-2s.v{{{version}}}
                volumes: [uploads:/uploads]
                deploy: {update_config: { {{{(order == "" ? "" : $"order: {order}")}}} }}
            volumes:
              uploads: { {{{volume}}} }
            """;
}
