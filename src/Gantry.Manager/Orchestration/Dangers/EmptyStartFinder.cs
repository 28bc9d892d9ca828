using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Backups;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Dangers;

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
            if (before.Services.Any(service => Uses(service, volume)))
                continue;
            var user = after.Services.FirstOrDefault(service => Uses(service, volume));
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

    /// <summary>Finds the services that would look for their database in another folder of the same volume.</summary>
    public static IEnumerable<SuspectedDanger> FindMovedDataFolders(DeclaredStack before, DeclaredStack after)
    {
        foreach (var service in after.Services)
        {
            var old = before.FindLatest(service.Name);
            if (old is null)
                continue;
            foreach (var mount in MountCoverage.GetStorageMounts(service))
            {
                if (FindMovedDataFolder(old, service, mount) is { } danger)
                    yield return danger;
            }
        }
    }

    private static SuspectedDanger? FindMovedDataFolder(Service old, Service service, Mount mount)
    {
        var hasPostgresFolder = HasPostgresFolder(service, mount);
        var previous = MountCoverage
            .GetStorageMounts(old)
            .Where(other => other.Source == mount.Source && (other.Target == mount.Target || hasPostgresFolder))
            .MaxBy(other => other.Target == mount.Target);
        if (previous is null)
            return null;
        if (!hasPostgresFolder && previous.Subpath == mount.Subpath)
            return null;
        var oldFolder = GetDataFolder(old, previous);
        var folder = GetDataFolder(service, mount);
        if (folder == oldFolder)
            return null;

        return new SuspectedDanger(
            Danger.EmptyStart,
            mount.Source!,
            $"{service.FullName} would create an empty database in the folder /{folder} of {(mount.Type == MountType.Bind ? "" : "volume ")}{mount.Source}, beside the one that it has. Keep PGDATA and the mount as they were, or stop the service and move its files first."
        )
        {
            NeedsDatabaseIn = $"/{previous.Subpath?.Trim('/')}",
            IsNewFolder = path => path == folder || MayBeImageFolder(service, mount, oldFolder, path),
        };
    }

    // Without PGDATA in the file, the image chooses a folder below the mount.
    private static bool MayBeImageFolder(Service service, Mount mount, string oldFolder, string path)
    {
        if (service.Spec.Container.Environment.ContainsKey("PGDATA"))
            return false;
        if (!ProjectFile.Contains(mount.Subpath?.Trim('/') ?? "", path))
            return false;
        return oldFolder is "" ? path is not "" : !ProjectFile.Contains(oldFolder, path);
    }

    /// <returns>The folder of the volume in which the service looks for its data, such as <c>18/docker</c>.</returns>
    private static string GetDataFolder(Service service, Mount mount)
    {
        var folder = mount.Subpath?.TrimEnd('/') ?? "";
        if (HasPostgresFolder(service, mount))
            folder += GetPostgresFolder(service)[mount.Target.TrimEnd('/').Length..];
        return folder.Trim('/');
    }

    private static bool HasPostgresFolder(Service service, Mount mount) =>
        UnixPath.Contains(mount.Target, GetPostgresFolder(service));

    private static string GetPostgresFolder(Service service) =>
        service.Spec.Container.Environment.GetValueOrDefault("PGDATA", "/var/lib/postgresql/data").TrimEnd('/');

    private static bool Uses(Service service, string volume)
    {
        var slots = Enumerable.Range(1, DeclaredStack.GetMaxReplicas(service));
        var container = service.FileSpec.Container;
        var template = service.GetVolumes(container).FirstOrDefault(name => VolumeNameTemplate.Matches(name, volume));
        if (template is not null)
            return service.FileSpec.Mode.IsGlobal
                || slots.Any(slot => VolumeNameTemplate.Expand(template, slot, node: null) == volume);

        // The volumes that an image declares are known only once a node has run it, but their names tell the slot.
        return volume.StartsWith(service.FullName, StringComparison.Ordinal)
            && slots.Any(slot => volume.StartsWith($"{service.FullName}.{slot}.", StringComparison.Ordinal))
            && !container.Mounts.Any(mount =>
                VolumeNameTemplate.Matches(AnonymousVolume.GetNameTemplate(service.FullName, mount.Target), volume)
            );
    }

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
