using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Orchestration.Dangers;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>Decides what each relative bind mount of a deploy becomes, by decision 0054. For one use.</summary>
/// <remarks>No service is separated from its data without an option, and a volume whose node does not answer may have data.</remarks>
internal sealed class ProjectMountResolver(MountResolution resolution, FileComparer compare)
{
    private readonly List<(string Service, string Constraint)> _pins = [];

    private Snapshot State => resolution.State;

    private StackSpec Stack => resolution.Stack;

    public async Task<ResolvedProjectMounts> ResolveAsync(CancellationToken ct)
    {
        var groups = ProjectMountGroup.FromStack(Stack);
        CheckRequest(groups);
        foreach (var same in groups.ConvertAll(Place).OfType<VolumeMounts>().GroupBy(mounts => mounts.Volume))
            await DeliverAsync(same.First() with { Groups = [.. same.SelectMany(mounts => mounts.Groups)] }, ct);

        resolution.Problems.AddRange(FindSplitMounts());
        var resolved = groups.Count == 0 ? Stack : RewriteStack();
        List<SuspectedDanger> dangers = [];
        if (resolution.Problems.Count == 0)
            dangers =
            [
                .. FindAbandonedVolumes(resolved),
                .. FindAbandonedFolders(resolved),
                .. FindEmptyReplacements(resolved),
                .. FindSqliteFiles(resolved),
            ];
        return new(resolved, resolution.Trees, resolution.Warnings, [.. resolution.Problems.Distinct()], dangers)
        {
            Notes = resolution.Notes,
            Conflicts = resolution.Conflicts,
            Declared = resolution.Rules.Declared,
        };
    }

    private void CheckRequest(List<ProjectMountGroup> groups)
    {
        resolution.Problems.AddRange(resolution.Rules.FindProblems(groups));
        if (resolution.Request.InPlace is { } name && State.Nodes.All(node => node.Name != name))
            resolution.Problems.Add($"--in-place: there is no node '{name}'. List the nodes with 'gantry node ls'.");
        foreach (var outer in groups)
        {
            foreach (var inner in groups.Where(outer.Surrounds))
            {
                if (outer.IsWritable || inner.IsWritable)
                    resolution.Warn(
                        "separate_copies",
                        $"{inner.Root} lies in '{outer.Root}', but they become separate copies. To share the files, start both paths with '{outer.Root}'."
                    );
            }
        }
    }

    /// <returns>The volume that the group mounts; null if it is resolved without one.</returns>
    private VolumeMounts? Place(ProjectMountGroup group)
    {
        var (current, root) = new ProjectVolumeLookup(resolution).Find(group.Root, FindWritableRoot(group) is not null);
        var startsOver = resolution.Rules.Replaced.Contains(group.Root) && !CanReplaceInVolume(group, current);
        if (!startsOver)
        {
            var isNew = current is null && resolution.FindDeployed(group.Root) is null;
            if (TryUseNodeFolder(group, isNew))
                return null;
            var mounted = current is null ? FindWritableRoot(group) ?? group.Root : group.Root;
            resolution.Problems.AddRange(FindUnreachableData(mounted, current));
            if (current is not null && MustKeep(group, current, root))
                return new(current, root, [group]);
        }

        if (FindWritableRoot(group) is { } writable)
            return new(CreateVolumeName(writable), writable, [group]);
        MountFiles(group);
        return null;
    }

    private bool CanReplaceInVolume(ProjectMountGroup group, ProjectVolumeName? current) =>
        current is not null
        && group.IsWritable
        && NodeFolder.FindMounted(State, Stack.Name, group, includesEarlier: false) is null
        && !FindUnreachableData(group.Root, current).Any();

    private async Task DeliverAsync(VolumeMounts mounts, CancellationToken ct)
    {
        if (await new VolumeDeliveryPlanner(resolution, mounts, compare).TryPlanAsync(ct))
        {
            DescribeVolume(mounts);
            return;
        }

        await DeliverAsync(mounts with { Volume = CreateVolumeName(mounts.Root) }, ct);
    }

    private bool TryUseNodeFolder(ProjectMountGroup group, bool isNew)
    {
        var folder = NodeFolder.FindMounted(State, Stack.Name, group, includesEarlier: isNew);
        var mayHaveData = group.IsWritable || folder is { WasWritable: true };
        var isSent = resolution.FindSource(group.Root)?.Tree is not null;
        if (isSent && !mayHaveData)
        {
            if (folder is not null)
                resolution.Warn(
                    "mount_source",
                    $"{group.Root} is now sent with the deploy, instead of mounting {folder.Path} of the node."
                );
            return false;
        }

        folder ??= FindRequestedFolder(group);
        if (folder is null)
            return false;

        foreach (var (service, mount) in group.Uses)
        {
            resolution.Resolved[(service.Name, mount)] = CreateBindMount(
                mount,
                folder.Path + mount.ProjectPath![group.Root.Length..]
            );
            if (folder.Constraint is { } constraint && !service.Mode.IsGlobal)
                _pins.Add((service.Name, constraint));
        }

        var place = folder.Node is null ? "on the node of each task" : $"on node {folder.Node}, where its tasks stay";
        resolution.Warn(
            "mount_source",
            $"{group.Root} is not sent: it is mounted from {folder.Path} {place}. To use the project's files instead, deploy with --replace-files {group.Root}."
        );
        return true;
    }

    private NodeFolder? FindRequestedFolder(ProjectMountGroup group)
    {
        if (resolution.Request.InPlace is not { } node)
            return null;
        var path = group.Uses.First(use => use.Mount.ProjectPath == group.Root).Mount.Source;
        return path is ['/', ..] ? new NodeFolder(path, node) : null;
    }

    // If --in-place names the wrong node, its engine must not create an empty folder. Running tasks keep their spec.
    private Mount CreateBindMount(Mount mount, string path)
    {
        var running = State
            .GetServices(Stack.Name)
            .SelectMany(service => service.Container.Mounts)
            .FirstOrDefault(old => (old.Source, old.Target) == (path, mount.Target));
        var isMissing = resolution.FindSource(mount.ProjectPath!) is { Tree: null, Problem: null };
        return mount with
        {
            Source = path,
            ProjectPath = null,
            CreateHostPath = mount.CreateHostPath && (running?.CreateHostPath ?? isMissing),
        };
    }

    private ProjectVolumeName CreateVolumeName(string path)
    {
        var related = resolution.Volumes.Keys.Where(volume =>
            ProjectPath.GetSelfAndParents(path).Select(ProjectVolumeName.GetKey).Contains(volume.Key)
            || volume.IsBelow(path)
        );
        return new(
            Stack.Name,
            ProjectVolumeName.GetKey(path),
            related.Select(volume => volume.Number).DefaultIfEmpty().Max() + 1
        );
    }

    private bool MustKeep(ProjectMountGroup group, ProjectVolumeName volume, string root) =>
        root == FindWritableRoot(group) || MayHaveData(volume, root);

    /// <returns>The outermost mounted path around the group; null if nothing in it is writable.</returns>
    private string? FindWritableRoot(ProjectMountGroup group)
    {
        var mounts = resolution.ListRelativeMounts();
        var root = ProjectPath
            .GetSelfAndParents(group.Root)
            .Last(path => mounts.Exists(mount => mount.ProjectPath == path));
        return mounts.Exists(mount => !mount.ReadOnly && ProjectPath.Contains(root, mount.ProjectPath!)) ? root : null;
    }

    private IEnumerable<string> FindSplitMounts()
    {
        foreach (var (service, kept) in resolution.Kept)
        {
            foreach (var mount in resolution.Resolved.Values)
            {
                if (mount.ProjectPath is not { } path || mount.Source == kept.Source)
                    continue;
                var overlaps =
                    ProjectPath.Contains(path, kept.ProjectPath!) || ProjectPath.Contains(kept.ProjectPath!, path);
                if (overlaps)
                    yield return $"Cannot mount {path}: service '{service}' would keep another copy of it in volume {kept.Source}. Deploy that service too.";
            }
        }
    }

    private void DescribeVolume(VolumeMounts mounts)
    {
        var volume = mounts.Volume;
        var root = mounts.Root;
        var tree = resolution.FindSource(root)?.Tree;
        if (!resolution.Volumes.ContainsKey(volume) && !IsMounted(volume))
            resolution.Note(
                "mount_volume",
                resolution.FindSource(root) is { Tree: null }
                    ? $"{root} does not exist, so its tasks start with the empty volume {volume}."
                    : $"{root} is writable, so it is copied to volume {volume}, and its tasks stay on the node of that volume. If they only read it, mount it with :ro, so that they can run on any node."
            );
        if (mounts.Groups.All(group => FindWritableRoot(group) is null))
            resolution.Warn(
                "mount_volume",
                $"The tasks that mount {root} stay with volume {volume}, because it may have data. To mount only the project's files, deploy with --replace-files {mounts.Groups[0].Root}. The volume is kept."
            );
        if (!IsMounted(volume) && tree is { Files: [{ IsFolder: false }] })
            resolution.Warn(
                "single_file",
                $"{root} is a single file. What a program writes beside it, such as SQLite's write-ahead log, is lost with the container. For a database, mount its folder instead."
            );
        if (mounts.Uses.Any(use => use.Mount.SeLinux == "Z"))
            resolution.Warn(
                "selinux",
                $"{root} is in a volume, which gets the shared SELinux label (z) instead of a private one (Z)."
            );
    }

    private void MountFiles(ProjectMountGroup group)
    {
        foreach (var (service, mount) in group.Uses)
            resolution.Resolved[(service.Name, mount)] = new Mount(
                MountType.Project,
                mount.ProjectPath,
                mount.Target,
                ReadOnly: true
            )
            {
                ProjectPath = mount.ProjectPath,
                Tree = TakeTree(mount.ProjectPath!),
                // Tasks share the files, so none can have a private label.
                SeLinux = mount.SeLinux?.ToLowerInvariant(),
            };
    }

    /// <summary>Adds the files of a read-only mount to the result, or a problem.</summary>
    /// <returns>The digest of their tree; null if there are none.</returns>
    private string? TakeTree(string path)
    {
        var deployed = resolution.FindDeployed(path) is { Subpath: null } mount ? mount.Tree : null;
        if (resolution.FindSource(path) is null && resolution.Request.KeepsFiles && deployed is not null)
            return deployed;
        if (!resolution.CheckSource(path, mayBeMissing: false, mayBePartial: false))
            return null;

        var sent = resolution.FindSource(path)!.Tree!.Files;
        var replaced = resolution
            .Rules.Replaced.Where(other => ProjectPath.Contains(path, other))
            .Select(other => ProjectPath.GetEntry(path, other));
        var files = CheckoutAccess.Inherit(sent, resolution.FindTree(deployed), replaced, isDataFolder: _ => false);
        resolution.NoteKeptOwners(path, sent, files);
        return resolution.AddTree(new(files));
    }

    private IEnumerable<string> FindUnreachableData(string root, ProjectVolumeName? current) =>
        FindNestedData(root, current).Concat(FindAmbiguousData(root, current));

    private IEnumerable<string> FindNestedData(string root, ProjectVolumeName? current)
    {
        var isNewMount = resolution.FindDeployed(root) is null;
        foreach (var volume in resolution.Volumes.Keys.Where(volume => volume.IsBelow(root) && MayHaveData(volume)))
        {
            var isSuperseded = volume.Number < (current?.Number ?? 0);
            if (IsMounted(volume) || (isNewMount && !isSuperseded))
                yield return $"Cannot mount {root}: a path in it has its data in volume {volume}. Mount only that path. To start without the data, deploy with --replace-files {root}. The volume is kept.";
        }
    }

    // After --replace-files and a rollback, the newest volume is not the one that was in use.
    private IEnumerable<string> FindAmbiguousData(string root, ProjectVolumeName? current)
    {
        if (current is null || IsMounted(current))
            yield break;
        var same = resolution
            .Volumes.Keys.Where(volume => volume.Key == current.Key)
            .OrderBy(volume => volume.Number)
            .ToList();
        if (same.Exists(volume => volume != current && MayHaveData(volume, root)))
            yield return $"Cannot mount {root}: it is unknown which volume has its current data: {string.Join(", ", same)}. Keep one, and remove the others with 'gantry volume rm'. 'gantry volume backup' saves their files.";
    }

    private IEnumerable<SuspectedDanger> FindAbandonedFolders(StackSpec resolved)
    {
        foreach (var (service, mount) in ListMounts(resolved))
        {
            if (mount.ProjectPath is not { } path || IsReplaced(path))
                continue;
            var hasFiles = resolution.FindSource(path)?.Tree is not null;
            var option = hasFiles ? $" To use the project's files, deploy with --replace-files {path}." : "";
            var deployed = State.FindService(Stack.Name, service)?.Container.Mounts ?? [];
            var folders = deployed.Where(old =>
                old is { Type: MountType.Bind, ReadOnly: false } && old.Target == mount.Target
            );
            foreach (var old in folders)
                yield return new SuspectedDanger(
                    Danger.EmptyStart,
                    old.Source!,
                    $"{Stack.Name}_{service} would start without its data at {mount.Target}, which is in {old.Source} of its node. To keep the data, mount that path.{option}"
                );
        }
    }

    // The state has only the digest of a mount's files, so the other finders cannot tell that there are none.
    private IEnumerable<SuspectedDanger> FindEmptyReplacements(StackSpec resolved)
    {
        var before = DeclaredStack.Read(State, Stack.Name);
        foreach (var spec in resolved.Services)
        {
            foreach (var mount in spec.Container.Mounts.Where(IsNewAndEmpty))
            {
                if (StorageVerdicts.FindLeftStorage(before, spec, mount) is { } danger)
                    yield return danger;
            }
        }
    }

    private IEnumerable<SuspectedDanger> FindSqliteFiles(StackSpec resolved)
    {
        foreach (var spec in resolved.Services)
        {
            foreach (var mount in spec.Container.Mounts.Where(IsNewSqliteFile))
            {
                if (SqliteFileFinder.LosesLog(spec.Container, mount))
                    yield return SqliteFileFinder.Create($"{Stack.Name}_{spec.Name}", mount.ProjectPath!);
            }
        }
    }

    // A volume that exists was mounted before, perhaps by a stack that was removed since.
    private bool IsNewSqliteFile(Mount mount) =>
        mount.IsProjectVolume()
        && resolution.FindSource(mount.ProjectPath!) is { HasWriteAheadLog: true }
        && resolution.FindDeployed(mount.ProjectPath!) is not { ReadOnly: false }
        && !resolution.Volumes.ContainsKey(ProjectVolumeName.Parse(mount.Source!)!);

    private bool IsNewAndEmpty(Mount mount)
    {
        if (!mount.IsProjectVolume() || resolution.Volumes.ContainsKey(ProjectVolumeName.Parse(mount.Source!)!))
            return false;

        var files = resolution.FindSource(mount.ProjectPath!)?.Tree?.Files;
        return files?.All(file => file.IsFolder || VolumeTreeBuilder.IsPlaceholder(file)) is true;
    }

    // The source was renamed, the compose file has moved, or the mount has become one of another kind.
    private IEnumerable<SuspectedDanger> FindAbandonedVolumes(StackSpec resolved)
    {
        var option = resolution.Request.InPlace is null ? "" : " without --in-place";
        foreach (var (oldService, old) in resolution.Deployed.DistinctBy(use => (use.Service, use.Mount.Target)))
        {
            if (FindAbandonedVolume(resolved, old) is not { } volume)
                continue;
            foreach (var (service, mount) in ListMounts(resolved).Where(use => use.Mount.Target == old.Target))
            {
                var isSameOrNew = service == oldService || State.FindService(Stack.Name, service) is null;
                if (isSameOrNew)
                    yield return new SuspectedDanger(
                        Danger.EmptyStart,
                        $"{volume}",
                        $"{Stack.Name}_{service} would start without its data at {mount.Target}, which is in volume {volume}. To keep the data, mount {old.ProjectPath} there{option}, or a volume with `name: {volume}`."
                    );
            }
        }
    }

    /// <returns>The volume of a deployed mount, if it may have data and no service would mount it; otherwise null.</returns>
    private ProjectVolumeName? FindAbandonedVolume(StackSpec resolved, Mount deployed)
    {
        var volume = ProjectVolumeName.Parse(deployed.Source!);
        if (volume is null || !MayHaveData(volume) || IsReplaced(deployed.ProjectPath!))
            return null;
        var isStillMounted = resolved.Services.Any(service => service.Container.MountsVolume($"{volume}"));
        return isStillMounted ? null : volume;
    }

    private static IEnumerable<(string Service, Mount Mount)> ListMounts(StackSpec stack) =>
        stack.Services.SelectMany(service => service.Container.Mounts, (service, mount) => (service.Name, mount));

    private bool IsReplaced(string path) => resolution.Rules.Replaced.Any(root => ProjectPath.Contains(root, path));

    private StackSpec RewriteStack()
    {
        var added = resolution
            .Resolved.Values.Where(mount => mount.Type == MountType.Volume)
            .Select(mount => new VolumeSpec(mount.Source!));
        var volumes = Stack
            .Volumes.UnionBy(added, volume => volume.Name)
            .OrderBy(volume => volume.Name, StringComparer.Ordinal);
        return Stack with { Services = [.. Stack.Services.Select(Rewrite)], Volumes = [.. volumes] };
    }

    private ServiceSpec Rewrite(ServiceSpec service)
    {
        var mounts = service.Container.Mounts.Select(mount =>
            resolution.Resolved.GetValueOrDefault((service.Name, mount), mount)
        );

        // The next deploy takes the node from the first constraint.
        var pins = _pins.Where(pin => pin.Service == service.Name).Select(pin => pin.Constraint);
        return service with
        {
            Container = service.Container with { Mounts = [.. mounts] },
            Placement = service.Placement with { Constraints = [.. pins.Union(service.Placement.Constraints)] },
        };
    }

    private bool IsMounted(ProjectVolumeName volume) => resolution.FindDeployed(volume) is not null;

    /// <summary>Whether a container may have written to the volume, or it has an untracked file that the request lacks.</summary>
    private bool MayHaveData(ProjectVolumeName volume, string? root = null)
    {
        if (!resolution.Volumes.TryGetValue(volume, out var status))
            return false;
        if (status is not { HasData: false })
            return true;
        if (status.Tree is null)
            return false;
        var delivered = resolution.FindTree(status.Tree);
        return delivered is null
            || HasUnsentFiles(delivered, root ?? resolution.FindDeployed(volume)?.GetProjectRoot());
    }

    // A file counts as sent if it was edited or renamed.
    private bool HasUnsentFiles(ProjectTree delivered, string? root)
    {
        var sent = new HashSet<string>();
        foreach (var source in resolution.Request.Sources ?? [])
        {
            if (source.Tree is not { } tree || tree.Validate() is not null)
                continue;
            foreach (var file in tree.Files)
            {
                sent.UnionWith(file.Chunks);
                sent.Add(ProjectPath.Join(source.Path, file.Path));
            }
        }

        return delivered.Files.Any(file =>
            !file.IsTracked
            && !sent.Contains(ProjectPath.Join(root ?? "", file.Path))
            && !sent.IsSupersetOf(file.Chunks)
        );
    }
}
