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
    // A volume that was in use before is not new. If it has no data, a user has reset it.
    public static IEnumerable<SuspectedDanger> Find(DeclaredStack before, DeclaredStack after) =>
        from copies in FindOnNodes(after.State)
            .Concat(FindBackups(after))
            .Concat(FindDumps(after))
            .GroupBy(copy => copy.Volume)
        where !before.Services.Any(service => Uses(service, copies.Key))
        let user = after.Services.FirstOrDefault(service => Uses(service, copies.Key))
        where user is not null && after.WouldCreate(copies.Key)
        select new SuspectedDanger(
            Danger.EmptyStart,
            copies.Key,
            $"{user.FullName} would start with an empty volume {copies.Key}, although a copy of its earlier data exists. {string.Join(' ', copies.Select(copy => copy.Advice))}"
        )
        {
            CopyId = string.Join(' ', copies.Select(copy => copy.Id)),
        };

    /// <summary>Says how to use the standby and kept copies of a volume, in one sentence for each kind.</summary>
    public static IEnumerable<string> DescribeCopies(Snapshot state, string volume) =>
        FindOnNodes(state).Where(copy => copy.Volume == volume).Select(copy => copy.Advice);

    /// <summary>Finds the services that would look for their database in another folder of the same volume.</summary>
    public static IEnumerable<SuspectedDanger> FindMovedDataFolders(DeclaredStack before, DeclaredStack after) =>
        from service in after.Services
        let old = before.Find(service.Name)
        where old is not null
        from mount in DeclaredStack.GetVolumeMounts(service)
        let previous = DeclaredStack
            .GetVolumeMounts(old)
            .Where(other =>
                other.Source == mount.Source && (other.Target == mount.Target || HasPostgresFolder(service, mount))
            )
            .MaxBy(other => other.Target == mount.Target)
        let folder = GetDataFolder(service, mount)
        where previous is not null && GetDataFolder(old, previous) != folder
        where HasPostgresFolder(service, mount) || previous.Subpath != mount.Subpath
        select new SuspectedDanger(
            Danger.EmptyStart,
            mount.Source!,
            $"{service.FullName} would create an empty database in the folder /{folder} of volume {mount.Source}, beside the one that it has. Keep PGDATA and the mount as they were, or stop the service and move its files first."
        )
        {
            NeedsDatabaseIn = $"/{previous.Subpath?.Trim('/')}",
            IsNewFolder = path =>
                path == folder || MayBeImageFolder(service, mount, GetDataFolder(old, previous), path),
        };

    // Without PGDATA in the file, the image chooses a folder below the mount.
    private static bool MayBeImageFolder(Service service, Mount mount, string before, string path) =>
        !service.Spec.Container.Environment.ContainsKey("PGDATA")
        && ProjectFile.Contains(mount.Subpath?.Trim('/') ?? "", path)
        && (before is "" ? path is not "" : !ProjectFile.Contains(before, path));

    /// <returns>The folder of the volume in which the service looks for its data, such as <c>18/docker</c>.</returns>
    private static string GetDataFolder(Service service, Mount mount) =>
        $"{mount.Subpath?.TrimEnd('/')}{(HasPostgresFolder(service, mount) ? GetPostgresFolder(service)[mount.Target.TrimEnd('/').Length..] : "")}".Trim(
            '/'
        );

    private static bool HasPostgresFolder(Service service, Mount mount) =>
        UnixPath.Contains(mount.Target, GetPostgresFolder(service));

    private static string GetPostgresFolder(Service service) =>
        service.Spec.Container.Environment.GetValueOrDefault("PGDATA", "/var/lib/postgresql/data").TrimEnd('/');

    private static bool Uses(Service service, string volume)
    {
        var slots = Enumerable.Range(1, DeclaredStack.GetMaxReplicas(service));
        var container = service.FileSpec.Container;
        if (
            service.GetVolumes(container).FirstOrDefault(name => VolumeNameTemplate.Matches(name, volume)) is
            { } template
        )
            return service.FileSpec.Mode.IsGlobal
                || slots.Any(slot => VolumeNameTemplate.Expand(template, slot, node: null) == volume);

        // The volumes that an image declares are known only once a node has run it, but their names tell the slot.
        return volume.StartsWith(service.FullName, StringComparison.Ordinal)
            && slots.Any(slot => volume.StartsWith($"{service.FullName}.{slot}.", StringComparison.Ordinal))
            && !container.Mounts.Any(mount =>
                VolumeNameTemplate.Matches(AnonymousVolume.GetNameTemplate(service.FullName, mount.Target), volume)
            );
    }

    private static IEnumerable<DataCopy> FindOnNodes(Snapshot state) =>
        from node in state.Nodes
        from name in node.GetVolumeNames()
        let kept = SetAsideVolumeName.FindOriginal(name)
        let volume = kept ?? name[..Math.Max(0, name.LastIndexOf('.'))]
        where kept is not null || VolumeStandby.GetName(volume) == name
        orderby name descending
        group (node, name) by (Volume: volume, Kind: kept is null ? "standby" : "kept") into copies
        let newest = copies.First()
        select new DataCopy(
            copies.Key.Volume,
            newest.node.FindMarker(newest.name)?.Lineage ?? $"{newest.node.Id}/{newest.name}",
            $"To use the {copies.Key.Kind} copy on node {newest.node.Name}, run 'gantry volume backup {newest.name} FILE --node {newest.node.Name}' and 'gantry volume restore {copies.Key.Volume} FILE --node {newest.node.Name}'."
        );

    private static IEnumerable<DataCopy> FindBackups(DeclaredStack stack) =>
        from backup in stack.State.GetAll<VolumeBackup>()
        from snapshot in backup.Snapshots
        where snapshot is { IsDump: false, Files: > 0 }
        group backup by snapshot.Volume into backups
        let newest = backups.MaxBy(backup => backup.CreatedAt)
        // The whole backup would also replace the volumes that still exist.
        let target = newest.Snapshots.All(part => stack.FindExisting(part.Volume) is [])
            ? newest.Id
            : $"{backups.Key} --at {newest.CreatedAt.AddSeconds(1).UtcDateTime:s}Z"
        select new DataCopy(
            backups.Key,
            newest.Id,
            $"To use the backup of {newest.CreatedAt:u}, run 'gantry backup restore {target}'."
        );

    // A dump does not say from which volume it is, so it counts only if the service has none of them left.
    private static IEnumerable<DataCopy> FindDumps(DeclaredStack stack) =>
        from service in stack.Services
        join backup in stack
            .State.GetAll<VolumeBackup>()
            .Where(backup => backup.Snapshots.Any(snapshot => snapshot.IsDump))
            on service.FullName equals backup.Service
            into dumps
        let newest = dumps.MaxBy(backup => backup.CreatedAt)
        where newest is not null
        let volumes = DeclaredStack
            .GetVolumeMounts(service)
            .Where(mount => !mount.ReadOnly)
            .Select(mount => mount.Source!)
        where volumes.All(stack.WouldCreate)
        from volume in volumes.Take(1)
        select new DataCopy(
            VolumeNameTemplate.Expand(volume, slot: 1, node: null),
            newest.Id,
            $"To use the dump of {newest.CreatedAt:u}, start empty, and pipe 'gantry backup cat {newest.Id}' into the database's client."
        );

    private sealed record DataCopy(string Volume, string Id, string Advice);
}
