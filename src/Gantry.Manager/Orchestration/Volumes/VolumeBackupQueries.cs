using Gantry.Manager.State;
using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Volumes;

/// <summary>Finds what could bring back the data of a volume. Pure.</summary>
internal static class VolumeBackupQueries
{
    extension(Snapshot state)
    {
        /// <summary>Returns the newest backup in which the volume has files, and that is on no lost manager; null if there is none.</summary>
        public VolumeBackup? FindBackupWithFiles(string volume) =>
            state
                .GetAll<VolumeBackup>()
                .Where(backup => backup.Snapshots.Any(snapshot => snapshot.Volume == volume && snapshot.Files > 0))
                .Where(backup => !state.IsOnLostNode(backup.Repository))
                .MaxBy(backup => backup.CreatedAt);

        /// <summary>Whether the repository is on the disk of a manager that is down, or has left the cluster.</summary>
        public bool IsOnLostNode(string repository) =>
            state.FindByName<BackupRepository>(repository)?.Manager is { } manager
            && state.Find(manager) is null or { State: NodeState.Down, HasNoWorker: false };

        /// <summary>Whether the repository is on the disk of a manager that has left the cluster.</summary>
        public bool IsOnRemovedNode(string repository) =>
            state.FindByName<BackupRepository>(repository)?.Manager is { } manager && state.Find(manager) is null;

        /// <returns>The volume's standby copy; null if no node of the cluster reports it.</returns>
        public VolumeStandby? FindStandby(Volume volume) =>
            volume.Standby is { } standby
            && volume.FindHome(standby.Node) is null
            && state.Find(standby.Node)?.GetVolumeNames().Contains(VolumeStandby.GetName(volume.Name)) is true
                ? standby
                : null;

        /// <returns>The time of the data in the volume's standby copy; null if it has none of the current lineage.</returns>
        public DateTimeOffset? FindStandbyTime(Volume volume) =>
            state.FindStandby(volume) is { } standby && !state.IsOtherLineage(volume, standby)
                ? standby.SyncedAt
                : null;

        /// <summary>Says what brings back the data of a volume that has neither a standby copy nor a backup of its files.</summary>
        /// <param name="restoreOn">What follows <c>--node</c> in the command.</param>
        public string FormatOtherRecovery(string volume, string restoreOn) =>
            state.FindDump(volume) is { } dump
                ? $"Its files have no backup, but {dump.Service} has a dump. If that has this data, run 'gantry volume reset {volume}', and pipe 'gantry backup cat {dump.Id}' into the database's client"
                : $"Restore a backup: gantry volume restore {volume} FILE --node {restoreOn}";

        /// <returns>The newest backup with a dump of a service that writes to the volume; null if there is none.</returns>
        public VolumeBackup? FindDump(string volume) =>
            state
                .Services.Where(service =>
                    MountCoverage.GetWritten(service).Any(name => VolumeNameTemplate.Matches(name, volume))
                )
                .Join(state.GetAll<VolumeBackup>(), service => service.FullName, b => b.Service, (_, backup) => backup)
                .Where(backup => backup.Snapshots.Any(snapshot => snapshot.IsDump))
                .MaxBy(backup => backup.CreatedAt);

        /// <returns>The command that replaces a lost home; null if the volume has neither a standby copy nor a backup.</returns>
        public string? FindFailoverCommand(Volume volume) =>
            volume.Homes.Count == 1
            && (state.FindStandby(volume) is not null || state.FindBackupWithFiles(volume.Name) is not null)
                ? $"gantry volume failover {volume.Name}"
                : null;
    }
}
