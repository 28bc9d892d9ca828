using Gantry.Model.Api;

namespace Gantry.SimulatedTests.Backups;

/// <summary>Which backups a new one may displace, with the real restic.</summary>
public sealed class RetentionTests
{
    [Fact]
    public async Task A_move_continues_the_series_and_a_new_volume_or_a_restore_begins_another()
    {
        await using var shop = await Shop.StartAsync(Keep(1));
        var expired = await shop.BackUpAsync();
        await shop.RunAsync("volume move shop_data --to one");
        var good = await shop.BackUpAsync();
        await shop.RunAsync("stack rm shop --volumes --yes");
        await shop.RunAsync("deploy shop --yes --allow-empty-volumes");
        shop.Write("blank", shop.Cluster.RunningContainers().Single().Node);
        var blank = await shop.BackUpAsync();

        var newest = await shop.Cluster.RunAsync("backup restore shop_data --dry-run");
        var chosen = await shop.Cluster.RunAsync($"backup restore {good} --yes");
        Assert.Contains(
            "another lineage",
            (await shop.Cluster.RunAsync("backup cat shop_data order")).Error,
            StringComparison.Ordinal
        );
        var restored = await shop.BackUpAsync();

        Assert.Equal([$"{good} other lineage", $"{blank} other lineage", restored], await ListAsync(shop));
        Assert.Contains($"gantry backup restore {good}", newest.Error, StringComparison.Ordinal);
        Assert.Contains("another lineage than the current data", chosen.Error, StringComparison.Ordinal);
        Assert.Contains(expired, await shop.RunAsync("events --filter type=backup.expired"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_pin_and_a_shrink_hold_their_backups_until_a_user_ends_them_also_in_a_restored_cluster()
    {
        await using var shop = await Shop.StartAsync(Keep(1), nodes: 1);
        var byHand = await shop.RunAsync("backup run shop_db");
        var good = await shop.BackUpAsync();
        var archive = await shop.Cluster.BackUpAsync();
        shop.Write("");
        var empty = await shop.BackUpAsync();
        await shop.RunAsync($"backup pin {empty}");
        await shop.Home.StopAsync();
        await shop.Home.StartAsync(archive);
        await shop.Cluster.TryRunAsync("cluster confirm-restore --force --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal([$"{byHand} pinned", $"{good} last before shrinking", $"{empty} pinned"], await ListAsync(shop));
        Assert.Equal(["backup_shrunk shop_db SizeFell"], await shop.Cluster.ListConditionsAsync());
        var plan = await shop.Cluster.RunAsync("backup restore shop_data --dry-run");
        Assert.Contains($"gantry backup restore {good}", plan.Error, StringComparison.Ordinal);

        await shop.RunAsync($"backup accept-shrink {good}");
        await shop.RunAsync($"backup unpin {byHand}");
        var last = await shop.BackUpAsync();
        Assert.Equal([$"{empty} pinned", last], await ListAsync(shop));
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
        Assert.Matches($"local accepted .*{good}[^$]*local unpinned backup {byHand}", await shop.RunAsync("events"));
    }

    [Theory]
    [InlineData("deployer:shop", true)]
    [InlineData("operator", false)]
    public async Task A_shorter_retention_names_what_it_deletes_and_waits_a_week_unless_an_operator_deploys_it(
        string role,
        bool waits
    )
    {
        await using var shop = await Shop.StartAsync(Keep(5), nodes: 1);
        var (cluster, old) = (shop.Cluster, await shop.BackUpAsync());
        await shop.RunAsync($"user create ana --role {role} --no-password");
        cluster.Client["GANTRY_TOKEN"] = await shop.RunAsync("token create ci --user ana");
        cluster.WriteFile("compose.yaml", Shop.Compose(Keep(1)));

        var plan = await cluster.TryRunAsync("plan shop");
        await shop.RunAsync("deploy shop --yes");
        cluster.Client["GANTRY_TOKEN"] = "";
        await shop.BackUpAsync();

        Assert.Contains(
            $"{(waits ? "a week after" : "with")} its next one: {old}",
            plan.Out + plan.Error,
            StringComparison.Ordinal
        );
        Assert.Equal(waits, (await ListAsync(shop)).Contains(old));
        await cluster.SkipAsync(TimeSpan.FromDays(7));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Equal([await shop.BackUpAsync()], await ListAsync(shop));
    }

    private static string Keep(int count) =>
        $"{{backup: {{schedule: 'off', keep: {count}, keep_daily: 0, keep_weekly: 0, volumes: [data]}}}}";

    private static async Task<List<string>> ListAsync(Shop shop) =>
        [
            .. from item in await shop.Cluster.ListAsync<BackupFileItem>("backup ls")
            where item.Backup is not null
            select string.Join(' ', item.DescribeHolds().Prepend(item.Backup!.Id)),
        ];
}
