using Gantry.Cli.Output;
using Gantry.Manager.Features.Data.Backups;
using Gantry.Model.Backups;

namespace Gantry.SimulatedTests.Backups;

/// <summary>The retry of a failed backup skips the volumes that were saved since it began.</summary>
public sealed class BackupRetryTests
{
    [Theory]
    [InlineData("nothing", true)]
    [InlineData("repository", false)]
    [InlineData("policy", false)]
    [InlineData("time", false)]
    [InlineData("volumes", false)]
    public async Task A_retry_takes_no_other_backup_for_its_own(string difference, bool isTaken)
    {
        await using var shop = await Shop.StartAsync("{backup: {schedule: '@yearly', command: save}}", nodes: 1);
        var (cluster, plan) = (shop.Cluster, BackupPlanId.ForService("shop_db"));
        var first = await shop.BackUpAsync();
        shop.Exec = _ => new(1, "");
        await shop.RunAsync("backup run shop_db --no-pin", ExitCode.Error);
        shop.Exec = _ => new(0, "");
        await shop.Home.DamageStoreAsync(tx =>
        {
            var saved = tx.State.FindBackup(first)! with { Id = "saved", CreatedAt = shop.Home.Clock.GetUtcNow() };
            if (difference == "repository")
                tx.Put(tx.State.GetRepository(saved) with { Name = "shop.other" });
            tx.Put(
                difference switch
                {
                    "repository" => saved with { Repository = "shop.other" },
                    "policy" => saved with { Service = $"{plan.ToOtherPolicy()}" },
                    "time" => saved with { CreatedAt = saved.CreatedAt.AddDays(1) },
                    "volumes" => saved with { Snapshots = [saved.Snapshots[0]] },
                    _ => saved,
                }
            );
        });

        await cluster.SkipAsync(TimeSpan.FromHours(1));
        await cluster.AdvanceUntilAsync(() => shop.Home.State!.GetBackupStatus(plan).Problem is null);

        Assert.Equal(isTaken, Assert.Single(shop.Home.State!.GetBackupStatus(plan).Locations) == "saved");
    }
}
