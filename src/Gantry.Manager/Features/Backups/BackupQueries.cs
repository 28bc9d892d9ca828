using Gantry.Manager.State;
using Gantry.Model.Backups;

namespace Gantry.Manager.Features.Backups;

/// <summary>Reads the records of backups, which exist only once they differ from their defaults.</summary>
internal static class BackupQueries
{
    extension(Snapshot state)
    {
        public BackupSettings GetBackupSettings() =>
            state.FindByName<BackupSettings>(BackupSettings.Name) ?? new BackupSettings();

        public BackupStatus GetBackupStatus(string name) =>
            state.FindByName<BackupStatus>(name) ?? new BackupStatus(name);
    }
}
