using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Volumes;
using Gantry.Store;

namespace Gantry.Orchestration.Dangers;

/// <summary>Finds the volumes that a change would create empty, although a copy of their earlier data exists. Pure.</summary>
internal static class EmptyStartFinder
{
    public static IEnumerable<SuspectedDanger> Find(DeclaredStack before, DeclaredStack after)
    {
        var data = DataInventory.Read(after.State);
        var dumps = FindDumps(after).ToLookup(dump => dump.Volume);
        foreach (var volume in data.Volumes.Union(dumps.Select(group => group.Key)))
        {
            // A volume that was in use before is not new. If it has no data, a user has reset it.
            if (before.FindUser(volume) is not null)
                continue;
            var user = after.FindUser(volume);
            if (user is null || !after.WouldCreate(volume))
                continue;

            List<Recovery> copies =
            [
                .. FindOnNodes(after.State, volume),
                .. FindBackup(after, volume),
                .. dumps[volume],
            ];
            if (copies.Count == 0)
                continue;

            var advice = string.Join(' ', copies.Select(copy => copy.Advice));
            yield return new SuspectedDanger(
                Danger.EmptyStart,
                volume,
                $"{user.FullName} would start with an empty volume {volume}, although a copy of its earlier data exists. {advice}"
            )
            {
                CopyId = string.Join(' ', copies.Select(copy => copy.Id)),
            };
        }
    }

    /// <summary>Says how to use the standby and kept copies of a volume, in one sentence for each kind.</summary>
    public static IEnumerable<string> DescribeCopies(Snapshot state, string volume) =>
        FindOnNodes(state, volume).Select(copy => copy.Advice);

    /// <summary>Returns the newest standby copy and the newest kept copy of a volume.</summary>
    private static IEnumerable<Recovery> FindOnNodes(Snapshot state, string volume)
    {
        var renamed = DataInventory.Read(state).ListOnNodes(volume).Where(copy => copy.IsRenamed);
        foreach (
            var copy in renamed.OrderByDescending(copy => (copy.IsUsable, copy.Name)).DistinctBy(copy => copy.Kind)
        )
        {
            var (kind, node) = (copy.Kind == DataCopyKind.Kept ? "kept" : "standby", copy.Node!);
            var advice = copy.IsUsable
                ? $"To use the {kind} copy on node {node.Name}, run 'gantry volume use {volume} --copy {copy.Name} --node {node.Name}'."
                : $"The {kind} copy {copy.Name} on node {node.Name} cannot be used. {copy.Problem}";
            yield return new Recovery(volume, copy.Lineage ?? $"{node.Id}/{copy.Name}", advice);
        }
    }

    private static IEnumerable<Recovery> FindBackup(DeclaredStack stack, string volume)
    {
        var data = DataInventory.Read(stack.State);
        var copy = data.FindBestBackup(volume) ?? data.ListBackups(volume).FirstOrDefault(other => !other.IsEmpty);
        if (copy?.Backup is not { } backup)
            yield break;

        // The whole backup would also replace the volumes that still exist.
        var areAllGone = backup.Snapshots.All(part => stack.FindExisting(part.Volume) is []);
        var target = areAllGone ? backup.Id : $"{volume} --at {backup.CreatedAt.AddSeconds(1).UtcDateTime:s}Z";
        var advice = copy.IsUsable
            ? $"To use the backup of {backup.CreatedAt:u}, run 'gantry backup restore {target}'."
            : $"The backup of {backup.CreatedAt:u} cannot be used. {copy.Problem}";
        yield return new Recovery(volume, backup.Id, advice);
    }

    // The inventory knows the dumps only of services that exist.
    private static IEnumerable<Recovery> FindDumps(DeclaredStack stack)
    {
        var dumps = stack
            .State.GetAll<VolumeBackup>()
            .Where(backup => backup.Snapshots.Any(snapshot => snapshot.IsDump))
            .ToLookup(backup => backup.GetPlanId());
        foreach (var service in stack.Services)
        {
            var newest = dumps[BackupPlanId.ForService(service.FullName)].MaxBy(backup => backup.CreatedAt);
            if (newest is null)
                continue;

            // A dump does not say from which volume it is, so it counts only if the service has none of them left.
            var volumes = MountCoverage
                .GetVolumeMounts(service)
                .Where(mount => !mount.ReadOnly)
                .Select(mount => mount.Source!)
                .ToList();
            if (volumes.Count == 0 || !volumes.TrueForAll(stack.WouldCreate))
                continue;
            yield return new Recovery(
                VolumeNameTemplate.Expand(volumes[0], slot: 1, node: null),
                newest.Id,
                $"To use the dump of {newest.CreatedAt:u}, start empty, and pipe 'gantry backup cat {newest.Id}' into the database's client."
            );
        }
    }

    /// <param name="Id">Identifies the copy, for the name of the danger.</param>
    private sealed record Recovery(string Volume, string Id, string Advice);
}
