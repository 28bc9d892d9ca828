using Gantry.Model.Backups;

namespace Gantry.UnitTests.Manager.Features.Data.Backups;

public sealed class BackupPlanIdTests
{
    [Theory]
    [InlineData("cluster", "backup/cluster", BackupPlanKind.Backup, "cluster", false)]
    [InlineData("shop_db", "backup/shop_db", BackupPlanKind.Backup, "shop_db", false)]
    [InlineData("shop_db:files", "backup/shop_db:files", BackupPlanKind.Backup, "shop_db", true)]
    [InlineData("drill_db", "backup/drill_db", BackupPlanKind.Backup, "drill_db", false)]
    [InlineData("drill/cluster", "drill/cluster", BackupPlanKind.Drill, "cluster", false)]
    [InlineData("drill/shop_db:files", "drill/shop_db:files", BackupPlanKind.Drill, "shop_db", true)]
    [InlineData("standby/shop_db", "standby/shop_db", BackupPlanKind.Standby, "shop_db", false)]
    [InlineData("repository/shop.1", "repository/shop.1", BackupPlanKind.Maintenance, "shop.1", false)]
    public void Stored_names_and_subjects_keep_their_meaning(
        string name,
        string subject,
        BackupPlanKind kind,
        string target,
        bool isRemainder
    )
    {
        var id = new BackupPlanId(kind, target, isRemainder);

        Assert.Equal(id, BackupPlanId.Parse(name));
        Assert.Equal(id, BackupPlanId.FromSubject(subject));
        Assert.Equal(name, id.ToString());
        Assert.Equal(subject, id.ToSubject());
    }
}
