using System.Text.RegularExpressions;
using Gantry.Cli.Output;
using Gantry.Model.Api;
using Gantry.Model.Volumes;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What follows a restore: kept copies can be used again, and no later step undoes it.</summary>
public sealed partial class GoingBackTests
{
    private const string Protected = "{standby: {interval: 1h}, backup: {schedule: '0 0 1 1 *'}}";

    [Fact]
    public async Task A_restore_is_undone_and_redone_by_the_commands_that_it_prints()
    {
        await using var shop = await Shop.StartAsync("{}");
        await shop.BackUpAsync();
        shop.Write("second");
        var restored = await shop.Cluster.RunAsync("backup restore shop_data --yes");

        await shop.RunAsync($"{FindUseCommand(restored.Out + restored.Error)} --yes");
        Assert.Equal("second", ReadOrder(shop));

        var kept = Assert.Single((await InspectAsync(shop)).Copies);
        await shop.RunAsync($"volume use shop_data --copy {kept.Name} --yes");
        Assert.Equal("first", ReadOrder(shop));
        Assert.Equal(3, Shop.ListVolumes(shop.Home).Count);
    }

    [Fact]
    public async Task A_restore_from_a_file_keeps_the_data_that_it_replaces_as_a_row_of_the_volume()
    {
        await using var shop = await Shop.StartAsync("{}");
        await shop.RunAsync("volume backup shop_data first.tar");
        shop.Write("second");

        var restored = await shop.Cluster.RunAsync("volume restore shop_data first.tar --force --yes");

        Assert.Equal("first", ReadOrder(shop));
        Assert.Equal("shop_data\nshop_log", await shop.RunAsync("volume ls -q"));
        Assert.Matches(
            @"shop_data .*\n \\_ shop_data\.stale-\S+ +two \(kept",
            await shop.RunAsync("volume ls --no-trunc")
        );
        await shop.RunAsync($"{FindUseCommand(restored.Error)} --yes");
        Assert.Equal("second", ReadOrder(shop));
    }

    [Fact]
    public async Task A_removed_stack_starts_on_its_standby_copy_by_the_commands_of_the_refusal()
    {
        await using var shop = await StartSyncedAsync();
        await shop.RunAsync("stack rm shop --yes");
        await shop.RunAsync("volume rm shop_data shop_log --yes");
        Assert.Contains(
            "shop_data.standby",
            await shop.RunAsync("volume rm shop_data --yes", ExitCode.Error),
            StringComparison.Ordinal
        );

        var refused = await shop.Cluster.DeployAsync("shop", Shop.Compose(Protected), exitCode: ExitCode.Error);
        foreach (
            var command in UseCommandRegex().Matches(refused.Error).Select(match => match.Groups[1].Value).Distinct()
        )
            await shop.RunAsync($"{command} --yes");
        await shop.DeployAsync(Protected);

        Assert.Equal(["first", "first"], Shop.Read(Assert.Single(shop.Cluster.RunningContainers()).Node));
    }

    [Fact]
    public async Task A_database_file_is_restored_with_its_journals_and_the_newer_ones_are_set_aside()
    {
        await using var shop = await Shop.StartAsync("{}");
        Write("order-wal", "old journal");
        await shop.BackUpAsync();
        Write("order-wal", "new journal");
        Write("order-shm", "new index");

        await shop.RunAsync("backup restore shop_data --path order --yes");

        var kept = Assert.Single((await InspectAsync(shop)).Copies);
        Assert.Equal(["order: first", "order-wal: old journal"], ListFiles("shop_data"));
        Assert.Equal(["order: first", "order-shm: new index", "order-wal: new journal"], ListFiles(kept.Name));
        var refused = await shop.RunAsync($"volume use shop_data --copy {kept.Name} --yes", ExitCode.Error);
        Assert.Contains("only the file or folder", refused, StringComparison.Ordinal);

        void Write(string file, string text) => File.WriteAllText(shop.Home.GetVolumePath("shop_data", file), text);

        IEnumerable<string> ListFiles(string volume) =>
            Directory
                .GetFiles(shop.Home.GetVolumePath(volume, ""))
                .Order(StringComparer.Ordinal)
                .Select(path => $"{Path.GetFileName(path)}: {File.ReadAllText(path)}");
    }

    [Theory]
    [InlineData("backup restore shop_db --yes", 2)]
    [InlineData("backup restore shop_data --path order --yes", 1)]
    [InlineData("volume restore shop_data good.tar --force --yes", 1)]
    public async Task The_standby_copy_follows_a_restore_at_once_and_so_does_a_backup_if_nothing_is_left_to_restore(
        string restore,
        int backups
    )
    {
        await using var shop = await StartSyncedAsync();
        shop.Write("good");
        await shop.RunAsync("volume backup shop_data good.tar");
        await shop.BackUpAsync();

        await shop.RunAsync(restore);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(15));

        Assert.Equal(
            "good",
            await File.ReadAllTextAsync(
                shop.Cluster["one"].GetVolumePath("shop_data.standby", "order"),
                TestContext.Current.CancellationToken
            )
        );
        Assert.Equal(backups, (await shop.ListBackupsAsync()).Count);
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Theory]
    [InlineData("{standby: {interval: 20s}}")]
    [InlineData("{}")]
    public async Task A_failover_before_the_next_copy_takes_the_backup_that_was_restored(string extension)
    {
        await using var shop = await Shop.StartAsync(extension);
        var good = await shop.BackUpAsync();
        shop.Write("deleted");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(90));
        await shop.BackUpAsync();

        await shop.RunAsync($"backup restore {good} --yes --detach");
        await shop.Cluster.AdvanceUntilAsync(() =>
            shop.Cluster["one"].State!.FindVolume("shop_data")!.Restore is not null
        );
        shop.Home.PowerOff();
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await shop.RunAsync("volume failover shop_data --yes");

        Assert.Equal(["first", "first"], Shop.Read(shop.Cluster["one"]));
    }

    [Fact]
    public async Task The_last_copy_of_lost_data_is_removed_only_after_the_data_was_given_up()
    {
        await using var shop = await Shop.StartAsync("{}");
        var backup = await shop.BackUpAsync();
        await shop.RunAsync("node rm two --force");

        var refused = await shop.RunAsync($"backup rm {backup} --yes", ExitCode.Error);
        Assert.Contains("gantry volume reset shop_data", refused, StringComparison.Ordinal);

        foreach (var volume in Shop.Volumes)
            await shop.RunAsync($"volume reset {volume} --yes");
        await shop.RunAsync($"backup rm {backup} --yes");
    }

    [Fact]
    public async Task A_restore_under_another_name_advises_no_restore_in_place()
    {
        await using var shop = await Shop.StartAsync("{}");
        var first = await shop.BackUpAsync();
        await shop.RunAsync("backup restore shop_db --yes");
        await shop.BackUpAsync();

        var preview = await shop.Cluster.RunAsync("backup restore shop --as staging --dry-run");

        Assert.Contains(
            $"gantry backup restore {first} --as staging",
            preview.Out + preview.Error,
            StringComparison.Ordinal
        );
    }

    private static async Task<Shop> StartSyncedAsync()
    {
        var shop = await Shop.StartAsync("{}");
        await shop.DeployAsync(Protected);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Assert.Contains((await InspectAsync(shop)).Copies, copy =>
            copy is { Kind: DataCopyKind.Standby, At: not null }
        );
        return shop;
    }

    private static Task<VolumeItem> InspectAsync(Shop shop) =>
        shop.Cluster.GetAsync<VolumeItem>("volume inspect shop_data");

    private static string ReadOrder(Shop shop) =>
        Assert.Single(shop.Cluster.RunningContainers()).ReadFile("/data/order");

    private static string FindUseCommand(string output) => UseCommandRegex().Match(output).Groups[1].Value;

    [GeneratedRegex(@"'gantry (volume use [^']+)'")]
    private static partial Regex UseCommandRegex();
}
