using Gantry.Cli.Output;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Model.NodeOperations;

namespace Gantry.SimulatedTests.Backups;

/// <summary>What the list of backups makes of a repository that is not as it should be.</summary>
public sealed class BackupCatalogTests
{
    private const string KeepOne = "{backup: {schedule: 'off', keep: 1, keep_daily: 0, keep_weekly: 0}}";

    [Fact]
    public async Task No_backup_expires_in_a_damaged_repository()
    {
        await using var shop = await Shop.StartAsync(KeepOne, nodes: 1);
        var old = await shop.BackUpAsync();
        await shop.Home.DamageStoreAsync(tx =>
            tx.Put(tx.State.GetRepository(tx.State.FindBackup(old)!) with { IsDamaged = true })
        );
        await shop.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        await shop.RunAsync("backup run shop_db --no-pin", ExitCode.Error);

        Assert.Equal(2, (await shop.ListBackupsAsync()).Count);
    }

    [Fact]
    public async Task A_backup_does_not_expire_while_its_restore_waits_for_the_next_backup()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: '@hourly', keep: 1, keep_daily: 0, keep_weekly: 0}}",
            nodes: 1
        );
        var old = await shop.BackUpAsync();
        shop.Write("second");
        await StartSlowlyAsync(shop, NodeOperationType.BackUpVolumes, "pause container");

        await shop.RunAsync($"backup restore {old} --yes");

        Assert.Equal(["first", "first"], Shop.Read(shop.Home));
        Assert.Equal(2, (await shop.ListBackupsAsync()).Count);
    }

    [Fact]
    public async Task No_backup_expires_during_a_drill()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: 'off', keep: 1, keep_daily: 0, keep_weekly: 0, verify: {schedule: '@hourly'}}}",
            nodes: 1
        );
        var old = await shop.BackUpAsync();
        await StartSlowlyAsync(shop, NodeOperationType.DrillBackup, "create volume");

        var during = await shop.BackUpAsync();
        await shop.Cluster.AdvanceUntilAsync(() => !IsActive(shop, NodeOperationType.DrillBackup));

        Assert.Equal([old, during], (await shop.ListBackupsAsync()).Select(backup => backup.Id));
        Assert.Empty(await shop.Cluster.ListConditionsAsync());
    }

    [Fact]
    public async Task A_backup_that_has_lost_one_of_its_snapshots_is_not_listed()
    {
        await using var shop = await Shop.StartAsync(KeepOne, nodes: 1);
        await shop.BackUpAsync();

        File.Delete(Directory.GetFiles($"{shop.Repository}/snapshots")[0]);

        Assert.Empty(await shop.ListBackupsAsync());
    }

    [Fact]
    public async Task A_backup_fails_if_the_repository_lacks_a_snapshot_that_its_node_has_reported()
    {
        await using var shop = await Shop.StartAsync(
            "{backup: {schedule: 'off', dump: dump, volumes: [data]}}",
            nodes: 1
        );
        shop.Exec = _ => new(0, "rows");

        // The dump is uploaded by then.
        shop.Home.Engine.Gate.Fault = call =>
        {
            if (call.Operation == "inspect volume")
                Array.ForEach(Directory.GetFiles($"{shop.Repository}/snapshots"), File.Delete);
            return null;
        };

        var error = await shop.RunAsync("backup run shop_db", ExitCode.Error);

        Assert.Contains("lacks its snapshots", error, StringComparison.Ordinal);
        Assert.Empty(await shop.ListBackupsAsync());
    }

    [Fact]
    public async Task A_complete_backup_stays_although_a_crash_has_left_it_marked_as_started()
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: 'off', keep: 2}}", nodes: 1);
        var old = await shop.BackUpAsync();
        var started = Directory.CreateDirectory($"{shop.Repository}/{OpenRepository.Started}");
        await File.WriteAllTextAsync($"{started}/{old}.shop_db", "", TestContext.Current.CancellationToken);

        var next = await shop.BackUpAsync();

        Assert.Empty(started.GetFiles());
        Assert.Equal([old, next], (await shop.ListBackupsAsync()).Select(backup => backup.Id));
    }

    /// <summary>Lets an hourly operation become due, and delays one of its calls to the engine.</summary>
    private static async Task StartSlowlyAsync(Shop shop, NodeOperationType type, string slowCall)
    {
        shop.Home.Engine.Gate.Duration = call => TimeSpan.FromSeconds(call.Operation == slowCall ? 8 : 0);
        await shop.Cluster.SkipAsync(TimeSpan.FromHours(2));
        await shop.Cluster.AdvanceUntilAsync(() => IsActive(shop, type));
    }

    private static bool IsActive(Shop shop, NodeOperationType type) =>
        shop.Home.State!.FindRepositoryUsers("shop").Any(operation => operation.Type == type);
}
