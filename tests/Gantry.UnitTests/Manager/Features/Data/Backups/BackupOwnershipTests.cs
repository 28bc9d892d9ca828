using Gantry.Host.Restic;
using Gantry.Manager.Features.Data.Backups.Repositories;
using Gantry.Model.Backups;
using Gantry.UnitTests.Store;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

public sealed class BackupOwnershipTests
{
    [Theory]
    [InlineData("shop_logs shop_data", "shop_db", 0, true)]
    [InlineData("shop_data", "shop_db", 0, false)]
    [InlineData("shop_data shop_logs bank_data", "shop_db", 0, false)]
    [InlineData("shop_data shop_logs shop_logs", "shop_db", 0, false)]
    [InlineData("shop_data shop_logs", "bank_db", 0, false)]
    [InlineData("shop_data shop_logs", "shop_db", 1, false)]
    public void A_node_can_add_only_the_requested_snapshots_to_a_backup(
        string volumes,
        string service,
        int daysLater,
        bool isAccepted
    )
    {
        var backup = new VolumeBackup("b", "shop.1", "shop", "shop_db", SampleObjects.Time, "one", []);
        var time = backup.CreatedAt.AddDays(daysLater);
        var parts = volumes
            .Split(' ')
            .Select(volume => new ResticSnapshot("a", time, volume, [$"service={service}"], null));

        Assert.Equal(isAccepted, BackupCatalog.AreAsRequested([.. parts], backup, ["shop_data", "shop_logs"]));
    }
}
