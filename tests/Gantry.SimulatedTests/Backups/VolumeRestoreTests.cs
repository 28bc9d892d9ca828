using System.Security.Cryptography;
using Gantry.Cli.Output;
using Gantry.Model.Api;

namespace Gantry.SimulatedTests.Backups;

/// <summary><c>gantry backup restore</c>, with the real restic.</summary>
public sealed class VolumeRestoreTests
{
    private const string Policy = "{backup: {schedule: '@yearly', pause: true}}";

    [Fact]
    public async Task A_restore_as_of_a_time_restarts_the_service_on_exactly_those_files_and_keeps_what_it_replaces()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.BackUpAsync();
        await shop.Cluster.SkipAsync(TimeSpan.FromMinutes(10));
        shop.Write("second");
        await shop.BackUpAsync();
        await File.WriteAllTextAsync(
            shop.Home.GetVolumePath("shop_data", "later"),
            "x",
            TestContext.Current.CancellationToken
        );
        var seen = new List<string>();
        shop.Cluster.StartedOrEnded += container =>
            seen.Add($"{container.IsRunning} {string.Join(' ', Shop.Read(shop.Home))}");

        await shop.RunAsync("backup restore shop_db --at 5m --yes");

        Assert.Equal(["False second second", "True first first"], seen);
        Assert.False(File.Exists(shop.Home.GetVolumePath("shop_data", "later")));
        var kept = Assert.Single(Shop.ListVolumes(shop.Home), name =>
            name.StartsWith("shop_data.", StringComparison.Ordinal)
        );
        Assert.True(File.Exists(shop.Home.GetVolumePath(kept, "later")));
    }

    [Fact]
    public async Task One_file_stops_the_service_only_if_it_replaces_one_and_another_name_never()
    {
        await using var shop = await Shop.StartAsync(Policy, nodes: 1);
        var path = shop.Home.GetVolumePath("shop_data", "a/[b]*");
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        await File.WriteAllTextAsync(path, "old", TestContext.Current.CancellationToken);
        await shop.BackUpAsync();
        await File.WriteAllTextAsync(path, "new", TestContext.Current.CancellationToken);
        shop.Write("second");
        List<string> seen = [];
        shop.Cluster.StartedOrEnded += container => seen.Add($"{container.IsRunning} {File.ReadAllText(path)}");

        await shop.RunAsync("backup restore shop_data --path a/[b]* --yes");
        await shop.Cluster.AdvanceUntilAsync(() => shop.Cluster.RunningContainers().Count == 1);
        Assert.Equal(["False new", "True old"], seen);
        var containers = shop.Cluster.ListContainerIds();
        File.Delete(path);
        await shop.RunAsync("backup restore shop_data --path a/[b]* --yes");
        await shop.RunAsync("backup restore shop --as copy");

        Assert.Equal("old", await File.ReadAllTextAsync(path, TestContext.Current.CancellationToken));
        Assert.Equal(["second", "second"], Shop.Read(shop.Home));
        var kept = Assert.Single(Shop.ListVolumes(shop.Home), name =>
            name.StartsWith("shop_data.", StringComparison.Ordinal)
        );
        Assert.Equal(
            "new",
            await File.ReadAllTextAsync(shop.Home.GetVolumePath(kept, "[b]*"), TestContext.Current.CancellationToken)
        );
        Assert.Equal(containers, shop.Cluster.ListContainerIds());
        Assert.Contains(
            "has no file",
            await shop.RunAsync("backup restore shop_data --path nope --yes", ExitCode.Error),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "exists already",
            await shop.RunAsync("backup restore shop_log --as copy_data", ExitCode.Error),
            StringComparison.Ordinal
        );
        await shop.Cluster.DeployAsync(
            "copy",
            "services: {db: {image: db, volumes: ['data:/d']}}\nvolumes: {data: {}}"
        );
        Assert.Equal("first", Assert.Single(shop.Cluster.RunningContainers("copy_db")).ReadFile("/d/order"));
    }

    [Fact]
    public async Task A_damaged_repository_fails_the_restore_the_drill_and_the_check_that_follows_and_changes_no_volume()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.BackUpAsync();
        shop.Write("second");
        var containers = shop.Cluster.ListContainerIds();
        foreach (var pack in Directory.GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories))
            File.Delete(pack);

        await shop.RunAsync("backup restore shop_db --yes", ExitCode.Error);
        await shop.RunAsync("backup restore shop_data --as other", ExitCode.Error);
        await shop.RunAsync("backup verify shop_db", ExitCode.Error);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(containers, shop.Cluster.ListContainerIds());
        Assert.Equal(["second", "second"], Shop.Read(shop.Home));
        Assert.Equal(["shop_data", "shop_log"], shop.Cluster.Nodes.SelectMany(Shop.ListVolumes));
        Assert.Equal(
            ["backup_failed shop StoreProblem", "drill_failed shop_db Failed"],
            await shop.Cluster.ListConditionsAsync()
        );
    }

    [Fact]
    public async Task The_daily_check_finds_a_changed_byte_in_the_stored_data()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}");
        shop.Write(Convert.ToBase64String(RandomNumberGenerator.GetBytes(100_000)));
        await shop.BackUpAsync();
        var pack = Directory
            .GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories)
            .MaxBy(file => new FileInfo(file).Length)!;
        var bytes = await File.ReadAllBytesAsync(pack, TestContext.Current.CancellationToken);
        bytes[1000] ^= 1;
        File.Delete(pack);
        await File.WriteAllBytesAsync(pack, bytes, TestContext.Current.CancellationToken);

        await shop.Cluster.SkipAsync(TimeSpan.FromHours(25));
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Equal(["backup_failed shop StoreProblem"], await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task The_space_of_a_removed_backup_is_freed_at_once()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}");
        var backup = await shop.BackUpAsync();

        await shop.RunAsync($"backup rm {backup} --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Empty(Directory.GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task After_a_failed_drill_backups_into_the_damaged_repository_fail_until_it_is_moved_away()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off'}}");
        await shop.BackUpAsync();
        foreach (var pack in Directory.GetFiles($"{shop.Repository}/data", "*", SearchOption.AllDirectories))
            File.Delete(pack);
        await shop.RunAsync("backup verify shop_db", ExitCode.Error);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));

        Assert.Contains(
            "is damaged",
            await shop.RunAsync("backup run shop_db", ExitCode.Error),
            StringComparison.Ordinal
        );

        Directory.Move(shop.Repository, shop.Cluster.GetClientPath("damaged"));
        await shop.BackUpAsync();
        await shop.RunAsync("backup verify shop_db");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(30));
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_stopped_stack_does_not_start_while_it_is_restored()
    {
        await using var shop = await Shop.StartAsync(Policy);
        await shop.BackUpAsync();
        shop.Write("second");
        await shop.RunAsync("stack stop shop");
        shop.Home.Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == "create volume" ? 5 : 0);
        await shop.RunAsync("backup restore shop --yes --detach");

        await shop.RunAsync("stack start shop", ExitCode.Error);
        await shop.RunAsync("deploy shop --yes", ExitCode.Error);
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await shop.RunAsync("stack start shop");

        Assert.Equal(["first", "first"], Shop.Read(shop.Home));
    }

    [Fact]
    public async Task A_restored_manager_fails_over_to_a_backup_that_is_newer_than_its_state()
    {
        await using var shop = await Shop.StartAsync(Policy);
        var (manager, archive) = (shop.Cluster["one"], await shop.Cluster.BackUpAsync());
        await shop.BackUpAsync();
        shop.Home.PowerOff();
        await manager.StopAsync();
        await manager.StartAsync(archive);
        await shop.RunAsync("cluster confirm-restore --force --yes");
        await shop.Cluster.AdvanceAsync(TimeSpan.FromMinutes(3));

        await shop.RunAsync("volume failover shop_data --yes");

        Assert.Equal(manager, Assert.Single(shop.Cluster.RunningContainers("shop_db")).Node);
        Assert.Equal(["first", "first"], Shop.Read(manager));
    }

    [Fact]
    public async Task The_last_good_backup_is_one_that_exists_also_after_a_restore_of_the_manager_or_a_removal()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', keep: 2}}", nodes: 1);
        await shop.BackUpAsync();
        var (cluster, archive) = (shop.Cluster, await shop.Cluster.BackUpAsync());
        var (older, newer) = (await shop.BackUpAsync(), await shop.BackUpAsync());
        await shop.Home.StopAsync();
        await shop.Home.StartAsync(archive);
        var backups = await shop.ListBackupsAsync();

        await ExpectLastGoodAsync(newer);
        await shop.RunAsync($"backup rm {newer} --yes");
        await ExpectLastGoodAsync(older);
        await shop.RunAsync($"backup rm {older} --yes");
        await ExpectLastGoodAsync(id: null);

        async Task ExpectLastGoodAsync(string? id)
        {
            var status = (await cluster.GetAsync<ClusterStatus>("cluster status")).Backups.Single(b =>
                b.Name == "shop_db"
            );
            Assert.Equal(
                (id, backups.Find(backup => backup.Id == id)?.CreatedAt, null),
                (status.Locations.SingleOrDefault(), status.LastSuccessAt, status.Problem)
            );
        }
    }
}
