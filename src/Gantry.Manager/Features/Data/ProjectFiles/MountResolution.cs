using Gantry.Model.Api;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Model.Stacks;
using Gantry.Model.Volumes;
using Gantry.Store;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>What is known about the relative mounts of one deploy, and what has been decided so far.</summary>
/// <param name="Volumes">The stack's existing volumes of such mounts. A status is null if it is unknown.</param>
/// <param name="KnownTrees">The trees that those volumes and the deployed mounts have, by digest.</param>
internal sealed record MountResolution(
    Snapshot State,
    StackSpec Stack,
    DeployRequest Request,
    FileRules Rules,
    IReadOnlyDictionary<ProjectVolumeName, ProjectVolumeStatus?> Volumes,
    IReadOnlyDictionary<string, ProjectTree> KnownTrees
)
{
    public List<(string Service, Mount Mount)> Deployed { get; } = ListDeployed(State, Stack.Name);

    /// <summary>The volume mounts of the deployed services that this deploy leaves as they are.</summary>
    public IEnumerable<(string Service, Mount Mount)> Kept =>
        Deployed.Where(use => use.Mount.IsProjectVolume() && Stack.OmittedServices?.Contains(use.Service) == true);

    /// <summary>What each mount of the compose file becomes.</summary>
    public Dictionary<(string Service, Mount Mount), Mount> Resolved { get; } = [];

    /// <inheritdoc cref="ResolvedProjectMounts.Trees"/>
    public Dictionary<string, ProjectTree> Trees { get; } = [];

    public List<WarningGroup> Warnings { get; } = [];

    /// <inheritdoc cref="ResolvedProjectMounts.Notes"/>
    public List<WarningGroup> Notes { get; } = [];

    public List<string> Problems { get; } = [];

    public List<FileConflict> Conflicts { get; } = [];

    // The services come first: after a failed release, they do not run the stack's newest revision.
    public static List<(string Service, Mount Mount)> ListDeployed(Snapshot state, string stack) =>
        [
            .. from spec in state
                .GetServices(stack)
                .Where(service => service is { IsRemoved: false, OneOffOf: null })
                .OrderBy(service => service.FileSpec.Mode.IsJob)
                .Select(service => service.FileSpec)
                .Concat(state.GetRevisions(stack).TakeLast(1).SelectMany(revision => revision.Services))
            from mount in spec.Container.Mounts
            where mount.ProjectPath is not null
            select (spec.Name, mount),
        ];

    /// <summary>Returns those of the stack after the deploy. The services that it leaves out count too, because they share volumes.</summary>
    public List<Mount> ListRelativeMounts() =>
        [
            .. Stack
                .Services.SelectMany(service => service.Container.Mounts)
                .Concat(Stack.WholeFileMounts ?? [])
                .Concat(Kept.Select(use => use.Mount))
                .Where(mount => mount.ProjectPath is not null),
        ];

    public void Warn(string kind, string message) => Warnings.Add(new(kind, [message]));

    public void Note(string kind, string message) => Notes.Add(new(kind, [message]));

    /// <summary>Tells the user who has run <c>chown</c> on a part of a source, or on a private file, why nothing changes.</summary>
    public void NoteKeptOwners(string root, IReadOnlyList<ProjectFile> sent, IReadOnlyList<ProjectFile> delivered)
    {
        if (sent == delivered)
            return;

        var paths = (
            from file in sent
            join other in delivered on file.Path equals other.Path
            where
                file.User != other.User
                && (file.User != sent[0].User || !((UnixFileMode)file.Mode).HasFlag(UnixFileMode.OtherRead))
            select ProjectPath.Join(root, file.Path)
        ).ToList();
        if (paths.Count > 0)
            Notes.Add(
                new(
                    "owner_kept",
                    [
                        $"The owner of {ProjectPath.FormatList(paths)} stays as it was deployed. To use that of this checkout, add --replace-files {paths[0]}.",
                    ]
                )
            );
    }

    public ProjectSource? FindSource(string path) => Request.Sources?.FirstOrDefault(source => source.Path == path);

    public Mount? FindDeployed(string path) => Deployed.Find(use => use.Mount.ProjectPath == path).Mount;

    public Mount? FindDeployed(ProjectVolumeName volume) => Deployed.Find(use => use.Mount.Source == $"{volume}").Mount;

    public ProjectTree? FindTree(string? digest) => KnownTrees.GetValueOrDefault(digest ?? "");

    /// <summary>Adds a tree to the result. Where two mounts have the same files, one that either tracks is tracked.</summary>
    /// <returns>Its digest.</returns>
    public string AddTree(ProjectTree tree)
    {
        var digest = tree.ComputeDigest();
        Trees[digest] = Trees.TryGetValue(digest, out var same)
            ? new([.. tree.Files.Zip(same.Files, (one, other) => one.IsTracked ? one : other)])
            : tree;
        return digest;
    }

    /// <summary>Adds a problem, unless the request has what this path needs.</summary>
    public bool CheckSource(string path, bool mayBeMissing, bool mayBePartial)
    {
        var problem = FindSource(path) switch
        {
            null => "The request does not contain its files. Deploy from the project's folder with 'gantry deploy'.",
            { Problem: { } reason } when !mayBePartial =>
                $"{reason} If this folder is on a node, deploy with --in-place NODE.",
            { Tree: { } tree } => tree.Validate(),
            { Part: { } part } when mayBePartial => part.Tree.Validate(),
            _ => mayBeMissing
                ? null
                : "It does not exist. Create it, or write an absolute path for a file of the node.",
        };
        if (problem is not null)
            Problems.Add($"Cannot mount {path}: {problem}");
        return problem is null;
    }
}
