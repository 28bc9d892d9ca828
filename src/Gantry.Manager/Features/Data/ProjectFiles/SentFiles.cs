using Gantry.Model.ProjectFiles;

namespace Gantry.Manager.Features.Data.ProjectFiles;

/// <summary>What a request says about the files of one volume. Paths are relative to the volume's root. Pure.</summary>
internal sealed class SentFiles
{
    // The user's own tools write these, and no deploy is about them.
    private static readonly string[] CacheNames = ["__pycache__", ".DS_Store"];

    private readonly List<(string Path, GitIgnoreRules? Git)> _covered = [];

    /// <param name="root">The path of the project that is the root of the volume.</param>
    /// <param name="sources">At or below the root, and not in each other.</param>
    public SentFiles(string root, IEnumerable<ProjectSource> sources, ProjectTree? previous)
    {
        foreach (var source in sources)
        {
            var prefix = ProjectPath.GetEntry(root, source.Path);
            if (source.Problem is { } problem)
                foreach (var path in source.Part?.Omitted ?? [""])
                    Omitted[Path.Join(prefix, path)] = problem;
            if (FindFiles(source, previous?.Files.FirstOrDefault(file => file.Path == prefix)) is not { } files)
                continue;
            _covered.Add((prefix, source.Git));
            Files.AddRange(
                files.Where(file => !IsCache(file)).Select(file => file with { Path = Path.Join(prefix, file.Path) })
            );
        }
    }

    /// <summary>A folder comes before what is in it.</summary>
    public List<ProjectFile> Files { get; } = [];

    /// <summary>The paths that the client has but cannot send, each with the reason.</summary>
    public Dictionary<string, string> Omitted { get; } = [];

    public bool IsFromGit => _covered.Exists(source => source.Git is not null);

    public static bool IsCache(ProjectFile file) => !file.IsTracked && file.Path.Split('/').Any(CacheNames.Contains);

    /// <summary>Whether <see cref="Files"/> would have this path if the project had it.</summary>
    public bool Covers(string path) =>
        _covered.Exists(source => ProjectFile.Contains(source.Path, path))
        && !ProjectFile.GetSelfAndFolders(path).Any(Omitted.ContainsKey);

    /// <summary>Whether git would track the entry if the project had it.</summary>
    public bool WouldTrack(ProjectFile file) =>
        _covered.Exists(source =>
            ProjectFile.Contains(source.Path, file.Path)
            && source.Git?.Ignores(file.Path[source.Path.Length..], file.IsFolder) == false
        );

    private static IReadOnlyList<ProjectFile>? FindFiles(ProjectSource source, ProjectFile? previous)
    {
        if ((source.Tree ?? source.Part?.Tree) is { } tree)
            return tree.Files;
        // Git removes a folder with its last file.
        return source is { Git: not null, Problem: null } && previous is { IsFolder: true }
            ? [previous with { Path = "" }]
            : null;
    }
}
