using Gantry.Manager.Orchestration.Schedule.Filters;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Orchestration.Dangers;

/// <summary>
/// Finds the changes of storage that the names do not judge: from or to a host folder, to a volume that exists, and all
/// after a removal. They are an <c>empty-start</c> if the nodes find files in the old storage, and none, other or older ones in the
/// new. Pure.
/// </summary>
internal static class StorageChangeFinder
{
    public static IEnumerable<SuspectedDanger> Find(DeclaredStack before, DeclaredStack after)
    {
        var removed = after.Services.Select(next => before.FindLatest(next.Name)).OfType<Service>();
        foreach (var service in before.Services.UnionBy(removed, service => service.Name))
        {
            foreach (var mount in GetDataMounts(service))
            {
                if (VolumeSwitchFinder.FindSuccessor(before, after, service, mount) is not { } next)
                    continue;
                next = next with { ImageVolumePaths = service.ImageVolumePaths };
                if (FindChange(before, after, service, mount, next) is { } change)
                    yield return new SuspectedDanger(
                        Danger.EmptyStart,
                        GetSubject(mount, change),
                        Describe(after, service, mount, next, change)
                    )
                    {
                        Change = change,
                    };
            }
        }
    }

    /// <summary>Judges a deploy that gives a service a relative mount without files.</summary>
    /// <returns>Null if the service has no storage at that path, or keeps it.</returns>
    public static SuspectedDanger? FindLeftStorage(DeclaredStack before, ServiceSpec next, Mount empty)
    {
        if (before.FindLatest(next.Name) is not { } service)
            return null;
        var mount = GetDataMounts(service).FirstOrDefault(old => old.Target.TrimEnd('/') == empty.Target.TrimEnd('/'));
        if (mount is null || IsSameRelativePath(mount, empty) || next.Container.MountsVolume(mount.Source!))
            return null;

        // The resolver of relative mounts refuses to leave a deployed host folder, whatever it has.
        var isDeployedFolder = mount.Type == MountType.Bind && !service.IsRemoved;
        if (isDeployedFolder || CreateChange(before, service, mount) is not { } change)
            return null;

        return new(Danger.EmptyStart, GetSubject(mount, change), DescribeLoss(service.FullName, mount, change.From))
        {
            Change = change,
        };
    }

    // Such a mount gets another volume only if the request replaces its files.
    private static bool IsSameRelativePath(Mount old, Mount next) =>
        old.ProjectPath is not null && old.ProjectPath == next.ProjectPath;

    private static string GetSubject(Mount mount, StorageChange change) =>
        StorageChange.IsFolder(change.From) ? mount.Source! : change.From;

    // The resolver of relative mounts judges the volumes of those that are deployed.
    private static IEnumerable<Mount> GetDataMounts(Service service)
    {
        var container = service.FileSpec.Container;
        var paths = HostPaths.GetWritable(container).Except(service.FileSpec.Placement.SharedFolders ?? []).ToList();
        var folders = container.Mounts.Where(mount => mount.Type == MountType.Bind && paths.Contains(mount.Source!));
        var volumes = MountCoverage
            .GetVolumeMounts(service)
            .Where(mount => service.IsRemoved || !mount.IsProjectVolume());
        return folders.Concat(volumes).Where(mount => !mount.ReadOnly && !IsDisposable(container, mount));
    }

    private static bool IsDisposable(ContainerSpec container, Mount mount) =>
        DatabaseImage.Find(container, mount.Target) is null && HostPaths.IsDisposable(mount.Target);

    private static StorageChange? FindChange(
        DeclaredStack before,
        DeclaredStack after,
        Service service,
        Mount mount,
        Service next
    )
    {
        // A volume that exists keeps its options, whichever the file has.
        var keepsVolume = mount.Type == MountType.Volume && next.Container.MountsVolume(mount.Source!);
        if (keepsVolume || CreateChange(before, service, mount) is not { From: var from } change)
            return null;

        change = change with { NextNodes = FindNextNodes(after.State, next, change.Nodes) };
        if (GetMounts(next).FirstOrDefault(other => IsSamePlace(after.FindPlace(other), from)) is { } same)
            return FindMove(after.State, service, mount, next, same, change);

        return FindTarget(after, service, mount, next, change);
    }

    /// <summary>Judges a mount whose place stays. A folder, and a volume that is bound to it, may each lead to a node of their own.</summary>
    /// <returns>Null if the service stays with its files.</returns>
    private static StorageChange? FindMove(
        Snapshot state,
        Service service,
        Mount mount,
        Service next,
        Mount same,
        StorageChange change
    )
    {
        if (LeavesNode(state, service, next, change.From))
            return change with { To = change.From };
        var isSameMount = !service.IsRemoved && same.Source == mount.Source;
        if (isSameMount || !StorageChange.IsFolder(change.From))
            return null;
        var homes = FindHomes(state, service, next, same, change);
        return homes == change.NextNodes ? null : change with { To = change.From, NextNodes = homes, IsReturn = true };
    }

    /// <returns>The change with the storage that takes the mount's place; null if it is not judged by its files.</returns>
    private static StorageChange? FindTarget(
        DeclaredStack after,
        Service service,
        Mount mount,
        Service next,
        StorageChange change
    )
    {
        var replacements = FindReplacements(next, mount);
        if (replacements.Count == 0)
            return change.IsKnownDatabase && !IsOtherProgram(service, next) ? ToNewStorage(change) : null;
        if (replacements is [{ Type: MountType.Tmpfs }])
            return change.IsKnownDatabase ? change : null;
        if (replacements is not [{ Tree: null } replacement] || after.FindPlace(replacement) is not { } to)
            return null;
        if (IsSameRelativePath(mount, replacement))
            return null;
        if (!StorageChange.IsFolder(to) && after.WouldCreate(to))
            return ToNewStorage(change);
        return change with
        {
            To = to,
            NextNodes = FindHomes(after.State, service, next, replacement, change),
            KeepsLayout = GetLayout(service, mount) == GetLayout(next, replacement),
            IsReturn = HasMounted(after.State, service, replacement),
        };
    }

    // VolumeSwitchFinder judges a deployed volume that gives way to none, or to a new one.
    private static StorageChange? ToNewStorage(StorageChange change) =>
        change.FollowsRemoval || StorageChange.IsFolder(change.From) ? change : null;

    // After a removal, the name of a service may stand for something else.
    private static bool IsOtherProgram(Service service, Service next) =>
        service.IsRemoved && DatabaseImage.GetName(service.Container) != DatabaseImage.GetName(next.Container);

    private static (string Path, string? Subpath, string Image, string? DataFolder) GetLayout(
        Service service,
        Mount mount
    ) =>
        (
            mount.Target.TrimEnd('/'),
            mount.Subpath,
            service.Container.Image,
            service.Container.Environment.GetValueOrDefault("PGDATA")
        );

    // Only the service itself can have made a volume that is named after its slot.
    private static bool HasMounted(Snapshot state, Service service, Mount mount) =>
        mount.Source!.StartsWith($"{service.FullName}.", StringComparison.Ordinal)
        || GetFolders(state, service).Any(folder => folder.Path == mount.Source)
        || state
            .GetRevisions(service.Id)
            .SelectMany(revision => revision.Container.Mounts)
            .Any(old => old.Source == mount.Source);

    // With its first host folder, a service takes over those that an earlier one of its name has left.
    private static IEnumerable<HostFolder> GetFolders(Snapshot state, Service service) =>
        HostFolderRules.FindRetained(state, service) is [_, ..] retained ? retained : service.HostFolders ?? [];

    /// <summary>Returns the <see cref="StorageChange.NextNodes"/>. Storage that the service has used before takes it back to its node.</summary>
    private static IReadOnlyList<string>? FindHomes(
        Snapshot state,
        Service service,
        Service next,
        Mount replacement,
        StorageChange change
    )
    {
        var folders = GetFolders(state, service)
            .Where(folder => folder.Path == replacement.Source && folder.LeftAt is null)
            .Where(folder => !HostFolderRules.IsReleased(state, next, folder))
            .Select(folder => folder.Node);
        var volumes = DataInventory
            .Read(state)
            .ListOnNodes(replacement.Source!)
            .Where(copy => copy.Kind == DataCopyKind.Current);
        var homes = folders
            .Select(node => state.GetNodeName(node))
            .Union(volumes.Select(copy => copy.Node!.Name))
            .ToList();
        return homes.Except(change.Nodes).Any() ? homes : change.NextNodes;
    }

    /// <returns>Null if the constraints let the service stay.</returns>
    private static List<string>? FindNextNodes(Snapshot state, Service next, IReadOnlyList<string> present)
    {
        var requirements = new LoadIndependentNodeRequirements(next.FileSpec.Placement);
        var allowed = state.Nodes.Where(requirements.MeetsConstraints).Select(node => node.Name).ToList();
        return allowed.Intersect(present).Any() ? null : allowed;
    }

    private static bool LeavesNode(Snapshot state, Service service, Service next, string path) =>
        HostFolderRules
            .GetMounted(state, service)
            .Any(folder => folder.Path == path && HostFolderRules.IsReleased(state, next, folder));

    /// <returns>Null if no node can tell what the mount has.</returns>
    private static StorageChange? CreateChange(DeclaredStack before, Service service, Mount mount)
    {
        if (before.FindPlace(mount) is not { } from)
            return null;
        if (!StorageChange.IsFolder(from) && before.FindExisting(from) is [var only])
            from = only;

        return new(from, To: null, FindNodes(before, service, mount))
        {
            IsKnownDatabase = DatabaseImage.Find(service.Container, mount.Target) is not null,
            FollowsRemoval = service.IsRemoved,
        };
    }

    private static IEnumerable<Mount> GetMounts(Service service) =>
        service
            .FileSpec.Container.Mounts.Where(mount => mount.Type != MountType.Volume)
            .Concat(MountCoverage.GetVolumeMounts(service));

    /// <summary>Returns the mount at the same path, or else those above and below it.</summary>
    private static List<Mount> FindReplacements(Service next, Mount mount)
    {
        var path = mount.Target.TrimEnd('/');
        var overlapping = GetMounts(next).Where(other => HostPaths.Overlap(other.Target.TrimEnd('/'), path)).ToList();
        return overlapping.Find(other => other.Target.TrimEnd('/') == path) is { } same ? [same] : overlapping;
    }

    private static bool IsSamePlace(string? one, string other) =>
        one is not null
        && (VolumeNameTemplate.Matches(one.TrimEnd('/'), other.TrimEnd('/')) || VolumeNameTemplate.Matches(other, one));

    private static List<string> FindNodes(DeclaredStack before, Service service, Mount mount)
    {
        var (state, data) = (before.State, DataInventory.Read(before.State));
        var copies = before
            .FindExisting(mount.Source!)
            .SelectMany(data.ListOnNodes)
            .Where(copy => copy.Kind == DataCopyKind.Current)
            .Concat(data.ListHostFolders(service).Where(copy => copy.Subject == mount.Source));
        var running = state.GetTasks(service.Id).Where(task => task is { IsLive: true, NodeId: not null });
        return
        [
            .. copies
                .Select(copy => copy.Node!.Name)
                .Union(running.Select(task => state.GetNodeName(task.NodeId!.Value))),
        ];
    }

    private static string Describe(
        DeclaredStack after,
        Service service,
        Mount mount,
        Service next,
        StorageChange change
    )
    {
        var start = service.IsRemoved
            ? "To take it along,"
            : $"To take it along, run 'gantry service scale {service.FullName}=0', then";
        if (change is { IsReturn: true, NextNodes: { } homes } && change.To == change.From)
            return $"{next.FullName} would start on node {string.Join(", ", homes)}, whose folder {change.From} lacks what the service has written to that of node {string.Join(", ", change.Nodes)}. "
                + "To keep the data, leave that mount as it is. To go on there, stop the service, and replace those files with a copy of the current ones.";
        if (change.To == change.From)
            return $"{next.FullName} would start on another node, without its data in folder {change.From} of node {string.Join(", ", change.Nodes)}. "
                + $"{start} copy that folder to the new node, and deploy again.";

        var text = DescribeLoss(next.FullName, mount, change.From);
        if (change.IsReturn)
            return $"{text} The service has used {change.To} before, which lacks the writes since. To go on there, stop the service, and replace those files with a copy of the current ones.";

        var target =
            FindReplacements(next, mount) is [var same] && same.Target.TrimEnd('/') == mount.Target.TrimEnd('/')
                ? after.FindPlace(same)
                : null;
        if (
            target is null
            || change is not { Nodes: [var node], NextNodes: null }
            || VolumeNameTemplate.IsTemplate(target + change.From)
        )
            return text;

        var create = StorageChange.IsFolder(target) ? $"mkdir -p {target}" : $"docker volume create {target}";
        return $"{text} {start} on node {node} "
            + $"`{create} && cp -a {FormatPath(change.From)}/. {FormatPath(target)}`, and deploy again.";
    }

    private static string DescribeLoss(string service, Mount mount, string place)
    {
        var noun = StorageChange.IsFolder(place) ? "folder" : "volume";
        return $"{service} would start without its data at {mount.Target}, which is in {noun} {place}. To keep the data, leave that mount as it is.";
    }

    private static string FormatPath(string place) =>
        StorageChange.IsFolder(place)
            ? place.TrimEnd('/')
            : $"\"$(docker volume inspect -f {{{{.Mountpoint}}}} {place})\"";
}
