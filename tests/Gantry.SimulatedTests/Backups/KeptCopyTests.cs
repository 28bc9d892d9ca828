namespace Gantry.SimulatedTests.Backups;

/// <summary>The copies that moves, restores and failovers leave on the nodes.</summary>
public sealed class KeptCopyTests
{
    [Fact]
    public async Task What_moves_leave_behind_shows_its_size_and_expires_after_a_week()
    {
        await using var shop = await StartMovedAsync();
        await shop.RunAsync("volume move shop_data --to two");
        await PassAsync(shop, days: 0);
        await PassAsync(shop, days: 6);
        Assert.Matches(
            @"one \(stale, 5 ?B, until [^$]*two \(kept, 5 ?B, until ",
            await shop.RunAsync("volume ls --no-trunc")
        );

        await PassAsync(shop, days: 1);

        Assert.Equal(["shop_data", "shop_log"], shop.Cluster.Nodes.SelectMany(Shop.ListVolumes));
        Assert.Equal(["first", "first"], Shop.Read(shop.Home));
        Assert.Contains(
            "shop_data on node one",
            await shop.RunAsync("events --filter type=volume.copy_expired"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_copy_stays_while_the_new_home_is_not_in_service_and_for_good_if_it_was_changed()
    {
        await using var shop = await StartMovedAsync();
        await shop.RunAsync("stack stop shop");
        await File.WriteAllTextAsync(
            shop.Home.GetVolumePath("shop_log", "by-hand"),
            "x",
            TestContext.Current.CancellationToken
        );

        await PassAsync(shop, days: 8);
        Assert.Equal(["shop_data", "shop_log"], Shop.ListVolumes(shop.Home));

        await shop.RunAsync("stack start shop");
        await PassAsync(shop, days: 0);
        await PassAsync(shop, days: 8);
        Assert.Equal(["shop_log"], Shop.ListVolumes(shop.Home));
    }

    [Fact]
    public async Task The_newest_data_stays_after_a_user_has_gone_back_to_an_older_copy()
    {
        await using var shop = await StartMovedAsync();
        shop.Write("newest", shop.Cluster["one"]);
        await shop.Cluster.TryRunAsync("volume use shop_data --node two --yes");
        await shop.RunAsync("volume use shop_log --node two --yes");

        await PassAsync(shop, days: 0);
        await PassAsync(shop, days: 8);

        Assert.Equal(["newest", "newest"], Shop.Read(shop.Cluster["one"]));
        Assert.Contains("B, other lineage)", await shop.RunAsync("volume ls --no-trunc"), StringComparison.Ordinal);
        Assert.Contains(
            "another lineage",
            (await shop.Cluster.RunAsync("volume use shop_data --node one --dry-run")).Out,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_standby_copy_on_a_removed_node_is_not_shown()
    {
        await using var shop = await Shop.StartAsync("{standby: {interval: 20s}}");
        await shop.RunAsync("volume move shop_data --to one");
        await PassAsync(shop, days: 0);
        Assert.Contains("two (standby", await shop.RunAsync("volume ls --no-trunc"), StringComparison.Ordinal);

        await shop.RunAsync("node rm two --force");

        Assert.DoesNotContain("standby", await shop.RunAsync("volume ls --no-trunc"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Removing_a_stack_with_its_volumes_lists_and_deletes_their_copies_and_waits_for_no_removed_node()
    {
        await using var shop = await Shop.StartAsync("{standby: {interval: 20s}}");
        foreach (var node in (string[])["one", "two", "one", "two"])
            await shop.RunAsync($"volume move shop_data --to {node}");
        await PassAsync(shop, days: 0);
        await shop.RunAsync("node rm two --force");
        var copies = Shop.ListVolumes(shop.Cluster["one"]);

        var plan = await shop.RunAsync("stack rm shop --volumes --dry-run");
        await shop.RunAsync("stack rm shop --volumes --yes");

        Assert.Equal(6, copies.Count);
        Assert.All(copies, copy => Assert.Contains(copy, plan, StringComparison.Ordinal));
        Assert.Empty(Shop.ListVolumes(shop.Cluster["one"]));
    }

    private static async Task<Shop> StartMovedAsync()
    {
        var shop = await Shop.StartAsync("{}");
        await shop.RunAsync("volume move shop_data --to one");
        await PassAsync(shop, days: 0);
        return shop;
    }

    private static async Task PassAsync(Shop shop, int days)
    {
        await shop.Cluster.SkipAsync(TimeSpan.FromDays(days));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(70));
    }
}
