using Gantry.Cli.Output;
using Gantry.Manager.Features.Backups;
using Gantry.Manager.Features.Backups.Repositories;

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
    public async Task A_backup_that_has_lost_one_of_its_snapshots_is_not_listed()
    {
        await using var shop = await Shop.StartAsync(KeepOne, nodes: 1);
        await shop.BackUpAsync();

        File.Delete(Directory.GetFiles($"{shop.Repository}/snapshots")[0]);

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
}
