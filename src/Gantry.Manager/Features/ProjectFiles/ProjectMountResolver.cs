using Gantry.Manager.Orchestration.Dangers;
using Gantry.Manager.Orchestration.Volumes;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;

namespace Gantry.Manager.Features.ProjectFiles;

/// <summary>Decides what each relative bind mount of a deploy becomes, by decision 0054. Pure; for one use.</summary>
/// <remarks>
/// <list type="number">
/// <item>A volume that a container has changed gets no new files.</item>
/// <item>A volume whose node does not answer is not given up.</item>
/// <item>No volume loses a file that git did not track. <c>--replace-files</c> takes a new volume instead.</item>
/// <item>No service is separated from its data without an option.</item>
/// </list>
/// </remarks>
/// <param name="volumes">The stack's existing volumes of such mounts. A status is null if it is unknown.</param>
/// <param name="deliveredTrees">The trees that those volumes were filled with, by digest.</param>
internal sealed class ProjectMountResolver(
    Snapshot state,
    StackSpec stack,
    DeployRequest request,
    IReadOnlyDictionary<ProjectVolumeName, ProjectVolumeStatus?> volumes,
    IReadOnlyDictionary<string, ProjectTree> deliveredTrees
)
{
    // The services come first: after a failed release, they do not run the stack's newest revision.
    private readonly List<(string Service, Mount Mount)> _deployed =
    [
        .. from spec in state
            .GetServices(stack.Name)
            .Where(service => service is { IsRemoved: false, OneOffOf: null })
            .OrderBy(service => service.FileSpec.Mode.IsJob)
            .Select(service => service.FileSpec)
            .Concat(state.GetRevisions(stack.Name).TakeLast(1).SelectMany(revision => revision.Services))
        from mount in spec.Container.Mounts
        where mount.ProjectPath is not null
        select (spec.Name, mount),
    ];

    private readonly HashSet<string> _replaced = [.. (request.ReplaceFiles ?? []).Select(ProjectPath.Normalize)];
    private readonly Dictionary<Mount, Mount> _resolved = [];
    private readonly List<(string Service, string Constraint)> _pins = [];
    private readonly Dictionary<string, ProjectTree> _trees = [];
    private readonly List<WarningGroup> _warnings = [];
    private readonly List<string> _problems = [];

    public ResolvedProjectMounts Resolve()
    {
        var groups = ProjectMountGroup.FromStack(stack);
        CheckRequest(groups);
        groups.ForEach(Resolve);

        var added = _resolved
            .Values.Where(mount => mount.Type == MountType.Volume)
            .Select(mount => new VolumeSpec(mount.Source!));
        var resolved =
            groups.Count == 0
                ? stack
                : stack with
                {
                    Services = [.. stack.Services.Select(Rewrite)],
                    Volumes =
                    [
                        .. stack
                            .Volumes.UnionBy(added, volume => volume.Name)
                            .OrderBy(volume => volume.Name, StringComparer.Ordinal),
                    ],
                };
        return new(
            resolved,
            _trees,
            _warnings,
            [.. _problems.Distinct()],
            _problems.Count > 0 ? [] : [.. FindAbandonedVolumes(resolved), .. FindAbandonedFolders(resolved)]
        );
    }

    private void Warn(string kind, string message) => _warnings.Add(new(kind, [message]));

    private void CheckRequest(List<ProjectMountGroup> groups)
    {
        foreach (var path in _replaced.Except(groups.Select(group => group.Root)))
            _problems.Add(
                $"--replace-files {path}: no service mounts this path, or it lies in another mount. Name the outermost one."
            );
        if (request.InPlace is { } name && state.Nodes.All(node => node.Name != name))
            _problems.Add($"--in-place: there is no node '{name}'. List the nodes with 'gantry node ls'.");
        _warnings.AddRange(
            from outer in groups
            from inner in groups
            where outer.Surrounds(inner) && (outer.IsWritable || inner.IsWritable)
            select new WarningGroup(
                "separate_copies",
                [
                    $"{inner.Root} lies in '{outer.Root}', but they become separate copies. To share the files, start both paths with '{outer.Root}'.",
                ]
            )
        );
    }

    private void Resolve(ProjectMountGroup group)
    {
        var isReplaced = _replaced.Contains(group.Root);
        var (current, currentRoot) = FindVolume(group.Root);
        if (!isReplaced)
        {
            if (TryUseNodeFolder(group, isNew: current is null && FindDeployed(group.Root) is null))
                return;
            CheckNestedData(group.Root, current);
            CheckAmbiguousData(group.Root, current);
            if (current is not null && MustKeep(group, current, currentRoot))
            {
                KeepVolume(group, current, currentRoot);
                return;
            }

            CheckHiddenFiles(group, current, currentRoot);
        }

        if (!group.IsWritable)
            MountFiles(group);
        else if (
            current is not null
            && currentRoot == group.Root
            && !(isReplaced && WouldLoseFiles(current, group.Root))
        )
            FillVolume(group, current);
        else
            FillVolume(group, CreateVolumeName(group.Root));
    }

    private void CheckHiddenFiles(ProjectMountGroup group, ProjectVolumeName? volume, string root)
    {
        if (volume is null || group.IsWritable || root != group.Root)
            return;
        if (IsMounted(volume) && WouldLoseFiles(volume, root))
            _problems.Add(
                $"Cannot mount {root} read-only: volume {volume} has files that git does not track and this deploy lacks. To keep them, copy them into the project with 'gantry cp'. To go on without them, deploy with --replace-files {root}. The volume is kept."
            );
    }

    private bool TryUseNodeFolder(ProjectMountGroup group, bool isNew)
    {
        var folder = NodeFolder.FindMounted(state, stack.Name, group, includesEarlier: isNew);
        if (!group.IsWritable && folder is not { WasWritable: true } && FindSource(group.Root)?.Tree is not null)
        {
            if (folder is not null)
                Warn(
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
            _resolved[mount] = CreateBindMount(mount, folder.Path + mount.ProjectPath![group.Root.Length..]);
            if (folder.Constraint is { } constraint && !service.Mode.IsGlobal)
                _pins.Add((service.Name, constraint));
        }

        var place = folder.Node is null ? "on the node of each task" : $"on node {folder.Node}, where its tasks stay";
        Warn(
            "mount_source",
            $"{group.Root} is not sent: it is mounted from {folder.Path} {place}. To use the project's files instead, deploy with --replace-files {group.Root}."
        );
        return true;
    }

    private NodeFolder? FindRequestedFolder(ProjectMountGroup group) =>
        request.InPlace is { } node
        && group.Uses.First(use => use.Mount.ProjectPath == group.Root).Mount.Source is ['/', ..] path
            ? new NodeFolder(path, node)
            : null;

    // If --in-place names the wrong node, its engine must not create an empty folder. Running tasks keep their spec.
    private Mount CreateBindMount(Mount mount, string path)
    {
        var running = state
            .GetServices(stack.Name)
            .SelectMany(service => service.Container.Mounts)
            .FirstOrDefault(old => (old.Source, old.Target) == (path, mount.Target));
        var isMissing = FindSource(mount.ProjectPath!) is { Tree: null, Problem: null };
        return mount with
        {
            Source = path,
            ProjectPath = null,
            CreateHostPath = mount.CreateHostPath && (running?.CreateHostPath ?? isMissing),
        };
    }

    /// <returns>The volume that holds the path now, if any, and the path of the project that is its root.</returns>
    private (ProjectVolumeName? Volume, string Root) FindVolume(string path)
    {
        IEnumerable<ProjectVolumeName?> candidates = FindDeployed(path) is { } mount
            ? [ProjectVolumeName.Parse(mount.Source!)]
            : [.. volumes.Keys];
        return (
            from root in ProjectPath.GetSelfAndParents(path)
            from volume in candidates
            where volume?.Key == ProjectVolumeName.GetKey(root)
            orderby IsMounted(volume) descending, volume.Number descending
            select (volume, root)
        ).FirstOrDefault();
    }

    private ProjectVolumeName CreateVolumeName(string path)
    {
        var related = volumes.Keys.Where(volume =>
            ProjectPath.GetSelfAndParents(path).Select(ProjectVolumeName.GetKey).Contains(volume.Key)
            || volume.IsBelow(path)
        );
        return new(
            stack.Name,
            ProjectVolumeName.GetKey(path),
            related.Select(volume => volume.Number).DefaultIfEmpty().Max() + 1
        );
    }

    private bool MustKeep(ProjectMountGroup group, ProjectVolumeName volume, string root)
    {
        if (!MayHaveData(volume))
            return false;
        if (volumes[volume] is { HasData: true })
            return true;

        // A volume whose state is unknown may be offered new files, because its node checks again.
        var isOfferedFiles = root == group.Root && group.IsWritable && FindSource(root)?.Tree is not null;
        return !isOfferedFiles;
    }

    /// <summary>Whether filling the volume with only the sent files may remove data.</summary>
    private bool WouldLoseFiles(ProjectVolumeName volume, string path)
    {
        if (MayHaveData(volume))
            return true;
        if (FindSource(path)?.Tree is not { } sent || sent.Validate() is not null)
            return false;
        if (FindReplacedTree(volume, sent) is not { } digest)
            return false;
        return !deliveredTrees.TryGetValue(digest, out var delivered)
            || new UntrackedFileMerge(delivered, sent).Missing.Count > 0;
    }

    /// <returns>The digest of the files in the volume; null if it has none, or the sent ones.</returns>
    private string? FindReplacedTree(ProjectVolumeName volume, ProjectTree sent)
    {
        if (!volumes.TryGetValue(volume, out var status))
            return null;
        var digest = status?.Tree ?? FindDeployedTree(volume);
        return digest == sent.ComputeDigest() ? null : digest;
    }

    /// <summary>Returns the sent files together with the volume's untracked ones, or adds a problem.</summary>
    private ProjectTree KeepUntrackedFiles(ProjectVolumeName volume, string path, ProjectTree sent)
    {
        if (FindReplacedTree(volume, sent) is not { } digest)
            return sent;

        var startOver =
            $"To start over with only the project's files, deploy from a checkout with --replace-files {path}. The volume is kept.";
        if (!deliveredTrees.TryGetValue(digest, out var delivered))
        {
            _problems.Add(
                $"Cannot update {path}: volume {volume} has other files, from a deploy that is no longer stored. They may be data. To keep them, deploy once from the folder that they came from. {startOver}"
            );
            return sent;
        }

        var merge = new UntrackedFileMerge(delivered, sent);
        if (merge.Missing is not [var example, ..])
            return sent;

        var missing = $"files that git does not track and this deploy lacks, such as {path}/{example}";
        if (merge.FindConflict() is { } conflict)
        {
            _problems.Add(
                $"Cannot update {path}: volume {volume} has {missing}, and another version of {path}/{conflict}. Two copies of data must not be mixed. To keep the missing files, copy them into the project with 'gantry cp'. {startOver} If the folder is the output of a build, also mount it with :ro, so that each deploy replaces it."
            );
            return sent;
        }

        Warn("files_not_sent", $"Volume {volume} keeps {missing}. {startOver}");
        return merge.Merge();
    }

    private void KeepVolume(ProjectMountGroup group, ProjectVolumeName volume, string root)
    {
        MountVolume(group, volume, root, FindDeployedTree(volume));
        var source = FindSource(group.Root);
        var hasOtherFiles =
            source?.Tree is { } tree && (tree.Validate() is not null || tree.ComputeDigest() != volumes[volume]?.Tree);
        if (source?.Problem is null && !hasOtherFiles)
            return;

        var reason = volumes[volume] is null
            ? $"the node of volume {volume} does not answer, and it may have data"
            : $"a container has changed volume {volume}";
        Warn(
            "files_not_sent",
            $"{group.Root} is not sent: {reason}. To start over with the project's files, deploy with --replace-files {group.Root}. The volume is kept."
        );
    }

    private void FillVolume(ProjectMountGroup group, ProjectVolumeName volume)
    {
        var previous = FindDeployedTree(volume);
        var tree = TakeTree(
            group.Root,
            mayBeMissing: previous is not null || group.Uses.All(use => use.Mount.CreateHostPath),
            volume
        );
        MountVolume(group, volume, group.Root, tree ?? previous);

        if (!volumes.ContainsKey(volume) && !IsMounted(volume))
            Warn(
                "mount_volume",
                tree is null
                    ? $"{group.Root} does not exist, so its tasks start with the empty volume {volume}."
                    : $"{group.Root} is writable, so it is copied to volume {volume}, and its tasks stay on the node of that volume. If they only read it, mount it with :ro, so that they can run on any node."
            );
        else if (tree is null && previous is not null)
            Warn("mount_missing", $"{group.Root} does not exist. Volume {volume} keeps its files.");
        else if (tree != previous)
            CheckRefresh(group, volume);
    }

    private void CheckRefresh(ProjectMountGroup group, ProjectVolumeName volume)
    {
        var services = group.Uses.Select(use => use.Service).Distinct().ToList();
        if (MayHaveData(volume))
            Warn(
                "files_not_sent",
                $"The node of volume {volume} does not answer. The volume gets the new files of {group.Root} only if no container has changed it."
            );
        var users = state
            .GetServices(stack.Name)
            .IntersectBy(services.Select(spec => spec.Name), service => service.Name);
        if (DisruptionBudget.IsExceededBy(state, users.SelectMany(service => state.GetTasks(service.Id))))
            _problems.Add(
                $"All members of a clustered store would stop at the same time to get the new files of {group.Root}. Mount it with :ro everywhere, or run 'gantry stack stop {stack.Name}' first."
            );
        else if (services.Sum(service => service.Replicas) > 1)
            Warn(
                "mount_restart",
                $"All tasks that mount {group.Root} stop at the same time to get its new files. For a rolling update, mount it with :ro everywhere."
            );
        if (services.Count > 1 && services.Find(service => service.Mode.IsJob) is { } job)
            Warn(
                "mount_restart",
                $"If job {job.Name} fails, the other services keep the new files of {group.Root} until you restart one of them."
            );
    }

    private void MountVolume(ProjectMountGroup group, ProjectVolumeName volume, string root, string? tree)
    {
        if (!IsMounted(volume) && FindSource(root)?.Tree is { Files: [{ IsFolder: false }] })
            Warn(
                "single_file",
                $"{root} is a single file. What a program writes beside it, such as SQLite's write-ahead log, is lost with the container. For a database, mount its folder instead."
            );
        if (group.Uses.Any(use => use.Mount.SeLinux == "Z"))
            Warn(
                "selinux",
                $"{group.Root} is in a volume, which gets the shared SELinux label (z) instead of a private one (Z)."
            );
        foreach (var (_, mount) in group.Uses)
            _resolved[mount] = new Mount(MountType.Volume, $"{volume}", mount.Target, mount.ReadOnly)
            {
                ProjectPath = mount.ProjectPath,
                Tree = tree,
                NoCopy = true,
                Subpath = mount.ProjectPath == root ? null : mount.ProjectPath![(root.Length + 1)..],
            };
    }

    private void MountFiles(ProjectMountGroup group)
    {
        foreach (var (_, mount) in group.Uses)
            _resolved[mount] = new Mount(MountType.Project, mount.ProjectPath, mount.Target, ReadOnly: true)
            {
                ProjectPath = mount.ProjectPath,
                Tree = TakeTree(mount.ProjectPath!, mayBeMissing: false, volume: null),

                // Tasks share the files, so none can have a private label.
                SeLinux = mount.SeLinux?.ToLowerInvariant(),
            };
    }

    /// <summary>Adds the files of a path to the result, or a problem.</summary>
    /// <param name="volume">The volume that gets them, if any.</param>
    /// <returns>The digest of their tree; null if there are none.</returns>
    private string? TakeTree(string path, bool mayBeMissing, ProjectVolumeName? volume)
    {
        var source = FindSource(path);
        if (
            source is null
            && request.KeepsFiles
            && FindDeployed(path) is { Subpath: null } deployed
            && (deployed.Tree is not null || mayBeMissing)
        )
            return deployed.Tree;

        var problem = FindProblem(source, mayBeMissing);
        if (problem is not null)
            _problems.Add($"Cannot mount {path}: {problem}");
        if (problem is not null || source?.Tree is not { } tree)
            return null;

        if (volume is not null)
            tree = KeepUntrackedFiles(volume, path, tree);
        var digest = tree.ComputeDigest();
        _trees[digest] = tree;
        return digest;
    }

    private static string? FindProblem(ProjectSource? source, bool mayBeMissing) =>
        source switch
        {
            null => "The request does not contain its files. Deploy from the project's folder with 'gantry deploy'.",
            { Problem: { } problem } => $"{problem} If this folder is on a node, deploy with --in-place NODE.",
            { Tree: { } tree } => tree.Validate(),
            _ => mayBeMissing
                ? null
                : "It does not exist. Create it, or write an absolute path for a file of the node.",
        };

    private void CheckNestedData(string root, ProjectVolumeName? current) =>
        _problems.AddRange(
            from volume in volumes.Keys
            where volume.IsBelow(root) && MayHaveData(volume)
            where IsMounted(volume) || (FindDeployed(root) is null && volume.Number >= (current?.Number ?? 0))
            select $"Cannot mount {root}: a path in it has its data in volume {volume}. Mount only that path. To start without the data, deploy with --replace-files {root}. The volume is kept."
        );

    // After --replace-files and a rollback, the newest volume is not the one that was in use.
    private void CheckAmbiguousData(string root, ProjectVolumeName? current)
    {
        var same = volumes.Keys.Where(volume => volume.Key == current?.Key).OrderBy(volume => volume.Number).ToList();
        if (
            current is not null
            && !IsMounted(current)
            && same.Exists(volume => volume != current && MayHaveData(volume))
        )
            _problems.Add(
                $"Cannot mount {root}: it is unknown which volume has its current data: {string.Join(", ", same)}. Keep one, and remove the others with 'gantry volume rm'. 'gantry volume backup' saves their files."
            );
    }

    private IEnumerable<SuspectedDanger> FindAbandonedFolders(StackSpec resolved) =>
        from service in resolved.Services
        from mount in service.Container.Mounts
        where mount.ProjectPath is { } path && !_replaced.Any(root => ProjectPath.Contains(root, path))
        from old in state.FindService(stack.Name, service.Name)?.Container.Mounts ?? []
        where old is { Type: MountType.Bind, ReadOnly: false } && old.Target == mount.Target
        select new SuspectedDanger(
            Danger.EmptyStart,
            old.Source!,
            $"{stack.Name}_{service.Name} would start without its data at {mount.Target}, which is in {old.Source} of its node. To keep the data, mount that path. To use the project's files, deploy with --replace-files {mount.ProjectPath}."
        );

    // The source was renamed, the compose file has moved, or the mount has become one of another kind.
    private IEnumerable<SuspectedDanger> FindAbandonedVolumes(StackSpec resolved) =>
        from old in _deployed.DistinctBy(use => (use.Service, use.Mount.Target))
        let volume = ProjectVolumeName.Parse(old.Mount.Source!)
        where
            volume is not null
            && MayHaveData(volume)
            && !_replaced.Any(path => ProjectPath.Contains(path, old.Mount.ProjectPath!))
        where !resolved.Services.Any(service => service.Container.MountsVolume($"{volume}"))
        from service in resolved.Services
        from mount in service.Container.Mounts
        where
            mount.Target == old.Mount.Target
            && (service.Name == old.Service || state.FindService(stack.Name, service.Name) is null)
        select new SuspectedDanger(
            Danger.EmptyStart,
            $"{volume}",
            $"{stack.Name}_{service.Name} would start without its data at {mount.Target}, which is in volume {volume}. To keep the data, mount {old.Mount.ProjectPath} there{(request.InPlace is null ? "" : " without --in-place")}, or a volume with `name: {volume}`."
        );

    private ServiceSpec Rewrite(ServiceSpec service) =>
        service with
        {
            Container = service.Container with
            {
                Mounts = [.. service.Container.Mounts.Select(mount => _resolved.GetValueOrDefault(mount, mount))],
            },
            Placement = service.Placement with
            {
                Constraints =
                [
                    // The next deploy takes the node from the first constraint.
                    .. _pins
                        .Where(pin => pin.Service == service.Name)
                        .Select(pin => pin.Constraint)
                        .Union(service.Placement.Constraints),
                ],
            },
        };

    private ProjectSource? FindSource(string path) => request.Sources?.FirstOrDefault(source => source.Path == path);

    private Mount? FindDeployed(string path) => _deployed.Find(use => use.Mount.ProjectPath == path).Mount;

    private string? FindDeployedTree(ProjectVolumeName volume) =>
        _deployed.Find(use => use.Mount.Source == $"{volume}").Mount?.Tree;

    private bool IsMounted(ProjectVolumeName volume) => _deployed.Exists(use => use.Mount.Source == $"{volume}");

    private bool MayHaveData(ProjectVolumeName volume) =>
        volumes.TryGetValue(volume, out var status) && status is not { HasData: false };
}
