using Gantry.Model.Backups;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds the status of recurring work on backups. It is stored only once it differs from its default.</summary>
internal static class BackupStatusQueries
{
    public static BackupStatus? FindBackupStatus(this Snapshot state, BackupPlanId id) =>
        state.FindByName<BackupStatus>(id.ToString());
}
