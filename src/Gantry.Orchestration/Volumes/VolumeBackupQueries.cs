using Gantry.Model.Backups;
using Gantry.Model.Nodes;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Finds what could bring back the data of a volume. Pure.</summary>
internal static class VolumeBackupQueries
{
    extension(Snapshot state)
    {
        /// <summary>Whether the repository is on the disk of a manager that is down, or has left the cluster.</summary>
        public bool IsOnLostNode(string repository) =>
            state.FindByName<BackupRepository>(repository)?.Manager is { } manager
            && state.Find(manager) is null or { State: NodeState.Down, HasNoWorker: false };

        /// <summary>Whether the repository is on the disk of a manager that has left the cluster.</summary>
        public bool IsOnRemovedNode(string repository) =>
            state.FindByName<BackupRepository>(repository)?.Manager is { } manager && state.Find(manager) is null;

        /// <summary>Says what brings back the data of a volume that has neither a standby copy nor a backup of its files.</summary>
        /// <param name="restoreOn">What follows <c>--node</c> in the command.</param>
        public string FormatOtherRecovery(string volume, string restoreOn) =>
            state.FindDump(volume) is { } dump
                ? $"Its files have no backup, but {dump.Service} has a dump. If that has this data, run 'gantry volume reset {volume}', and pipe 'gantry backup cat {dump.Id}' into the database's client"
                : $"Restore a backup: gantry volume restore {volume} FILE --node {restoreOn}";

        /// <returns>The newest backup with a dump of a service that writes to the volume; null if there is none.</returns>
        public VolumeBackup? FindDump(string volume) =>
            DataInventory.Read(state).ListDumps(volume).FirstOrDefault(dump => dump.IsUsable)?.Backup;

        /// <returns>The command that replaces a lost home; null if the volume has neither a standby copy nor a backup.</returns>
        public string? FindFailoverCommand(Volume volume)
        {
            var data = DataInventory.Read(state);
            var source = data.FindStandby(volume.Name) ?? data.FindBestBackup(volume.Name);
            return volume.Homes.Count == 1 && source is not null ? $"gantry volume failover {volume.Name}" : null;
        }
    }
}
