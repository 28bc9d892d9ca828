using Gantry.Model.Backups;
using Gantry.Model.Ids;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Volumes;

/// <summary>Compares copies with the current data of their volumes. Pure. See decision 0069.</summary>
internal static class LineageQueries
{
    /// <summary>Whether the current data is known not to come from this lineage.</summary>
    public static bool HasOtherLineage(this Volume volume, string? lineage) =>
        lineage is not null
        && volume.Homes.Count > 0
        && volume.Homes.All(home => home.Lineage is not null && home.Lineage != lineage);

    extension(Snapshot state)
    {
        /// <summary>Whether a snapshot is known to be of other data than its volume has now. A dump stands for all volumes of its task.</summary>
        public bool IsOtherLineage(VolumeBackup backup, BackupSnapshot snapshot) =>
            backup.Lineages?.Any(saved =>
                (snapshot.IsDump || saved.Key == snapshot.Volume)
                && state.FindVolume(saved.Key)?.HasOtherLineage(saved.Value) is true
            )
                is true;

        /// <summary>Returns the lineage of each of these volumes that has one on the node.</summary>
        public Dictionary<string, string> GetLineages(IEnumerable<string> volumes, NodeId node) =>
            (
                from name in volumes.Distinct()
                let lineage = state.FindVolume(name)?.FindHome(node)?.Lineage
                where lineage is not null
                select (name, lineage)
            ).ToDictionary();
    }
}
