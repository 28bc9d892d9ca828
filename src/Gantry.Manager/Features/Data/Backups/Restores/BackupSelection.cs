using Gantry.Manager.Transport;
using Gantry.Model.Backups;
using Gantry.Model.Services;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.Backups.Restores;

/// <summary>Some snapshots of one backup, and the volumes that they are restored to. Pure.</summary>
/// <param name="Targets">The name of the volume for each of the snapshots.</param>
internal sealed record BackupSelection(VolumeBackup Backup, List<BackupSnapshot> Snapshots, List<string> Targets)
{
    /// <summary>Finds the newest snapshot of each volume that a name stands for.</summary>
    /// <param name="name">The ID of a backup, or the name of a volume, a service or a stack.</param>
    /// <param name="newName">That of a volume if there is only one, and otherwise that of a stack. Null: in place.</param>
    /// <exception cref="ApiProblemException">There is none.</exception>
    public static List<BackupSelection> Find(Snapshot state, string name, DateTimeOffset at, string? newName)
    {
        var all = state.GetAll<VolumeBackup>().Where(backup => backup.Stack != BackupRepository.Registry).ToList();
        var snapshots = all.SelectMany(
                backup => backup.Snapshots,
                (backup, snapshot) => (Backup: backup, Snapshot: snapshot)
            )
            .ToList();
        var matches = new[]
        {
            snapshots.FindAll(pair => pair.Backup.Id == name),
            snapshots.FindAll(pair => pair.Snapshot.Volume == name),
            snapshots.FindAll(pair => pair.Backup.BelongsTo(name)),
            snapshots.FindAll(pair => pair.Backup.Stack == name),
        }.FirstOrDefault(found => found.Count > 0)
            ?? throw ApiProblemFactory.CreateNotFound(
                state.FindDump(name) is null
                    ? $"No backup of '{name}' found. List them with 'gantry backup ls'."
                    : $"No backup of the files of volume {name} found. {state.FormatOtherRecovery(name, "NODE")}."
            );
        var newest = matches
            .Where(pair => pair.Backup.CreatedAt <= at || pair.Backup.Id == name)
            .OrderByDescending(pair => pair.Backup.CreatedAt)
            .DistinctBy(pair =>
                (
                    pair.Snapshot.Volume,
                    pair.Backup.CopyName,
                    HostPaths.IsPath(pair.Snapshot.Volume) ? pair.Backup.GetPlanId().Target : ""
                )
            )
            .ToList();
        if (newest is [])
            throw ApiProblemFactory.CreateNotFound(
                $"The oldest backup of '{name}' is from {matches.Min(pair => pair.Backup.CreatedAt):u}, which is after {at:u}."
            );
        var isOneVolume = newest.Count == 1 && newest[0].Backup.Stack != name;
        return
        [
            .. newest.GroupBy(
                pair => pair.Backup,
                pair => pair.Snapshot,
                (backup, parts) =>
                    new BackupSelection(backup, [.. parts], [.. parts.Select(part => Rename(backup, part.Volume))])
            ),
        ];

        string Rename(VolumeBackup backup, string volume) =>
            newName is null ? volume
            : isOneVolume ? newName
            : $"{newName}_{GetShortName(backup, volume)}";
    }

    private static string GetShortName(VolumeBackup backup, string volume)
    {
        if (HostPaths.IsPath(volume))
            return string.Concat(volume.Trim('/').Select(c => char.IsAsciiLetterOrDigit(c) ? c : '-'));
        return volume.StartsWith($"{backup.Stack}_", StringComparison.Ordinal)
            ? volume[(backup.Stack.Length + 1)..]
            : volume;
    }
}
