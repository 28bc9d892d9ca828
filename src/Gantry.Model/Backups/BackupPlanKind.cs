namespace Gantry.Model.Backups;

/// <summary>The kinds of recurring work on backups.</summary>
public enum BackupPlanKind
{
    Backup,

    /// <summary>A test restore of the newest backup.</summary>
    Drill,

    /// <summary>The update of a standby copy.</summary>
    Standby,

    /// <summary>The check and the pruning of a repository.</summary>
    Maintenance,
}
