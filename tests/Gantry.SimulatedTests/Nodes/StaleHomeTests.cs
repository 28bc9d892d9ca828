using Gantry.SimulatedTests.Backups;

namespace Gantry.SimulatedTests.Nodes;

/// <summary>What the former home of a volume does after a failover, while it reaches no manager.</summary>
public sealed class StaleHomeTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_learns_from_another_worker_that_its_volume_has_a_new_home(bool wasOff)
    {
        await using var shop = await FailOverAsync(wasOff);
        var starts = shop.Cluster.History.Count(container => container.IsRunning);

        shop.Home.Disconnect(shop.Cluster["one"]);
        await ReturnAsync(shop, wasOff);

        Assert.NotEqual(shop.Home, Assert.Single(shop.Cluster.RunningContainers()).Node);
        Assert.Equal(starts, shop.Cluster.History.Count(container => container.IsRunning));
    }

    [Fact]
    public async Task A_node_whose_volume_has_no_new_home_starts_its_task_beside_another_worker()
    {
        await using var shop = await Shop.StartAsync("{}", nodes: 3);
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));

        shop.Home.Disconnect(shop.Cluster["one"]);
        await ReturnAsync(shop, wasOff: true);

        Assert.Equal(shop.Home, Assert.Single(shop.Cluster.RunningContainers()).Node);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Writes_to_a_stale_copy_after_the_failover_are_a_condition_until_it_is_removed(bool writes)
    {
        await using var shop = await FailOverAsync(isOff: false);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        if (writes)
            File.SetLastWriteTimeUtc(
                shop.Home.GetVolumePath("shop_data", "order"),
                shop.Cluster.Time.Clock.GetUtcNow().UtcDateTime
            );

        shop.Home.Reconnect();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(2));

        string[] expected = writes ? ["writes_left_behind shop_data StaleCopyChanged"] : [];
        Assert.Equal(expected, await shop.Cluster.ListConditionsAsync());
        await shop.RunAsync($"volume backup shop_data old.tar --node {shop.Home}");
        await shop.RunAsync($"volume rm shop_data --node {shop.Home} --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    private static async Task<Shop> FailOverAsync(bool isOff)
    {
        var shop = await Shop.StartAsync("{}", nodes: 3);
        await shop.BackUpAsync();
        if (isOff)
            shop.Home.PowerOff();
        else
            shop.Home.Disconnect();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await shop.RunAsync("volume failover shop_data --yes");
        return shop;
    }

    private static async Task ReturnAsync(Shop shop, bool wasOff)
    {
        if (wasOff)
            await shop.Home.StartAsync();
        else
            shop.Home.Reconnect();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
    }
}
