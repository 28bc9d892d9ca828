namespace Gantry.Compose.Projects;

/// <summary>Default names of compose files. source: compose-go cli/options.go</summary>
public static class DefaultComposeFileNames
{
    public const string StandardInput = "-";

    private static readonly string[] Names =
    [
        "compose.yaml",
        "compose.yml",
        "docker-compose.yml",
        "docker-compose.yaml",
    ];
    private static readonly string[] Overrides =
    [
        "compose.override.yml",
        "compose.override.yaml",
        "docker-compose.override.yml",
        "docker-compose.override.yaml",
    ];

    /// <summary>
    /// Finds the compose file in the folder or its nearest parent, and its override file if there is one.
    /// </summary>
    /// <param name="root">The last folder to look in; null for the root of the file system.</param>
    /// <param name="warn">Called for files that are ignored because another one takes precedence.</param>
    public static IReadOnlyList<string> Find(string folder, string? root, Action<string> warn)
    {
        for (
            var place = new DirectoryInfo(folder);
            place is not null;
            place = place.FullName == root ? null : place.Parent
        )
        {
            if (FindInFolder(place.FullName, Names, warn) is not { } found)
                continue;
            return FindInFolder(place.FullName, Overrides, warn) is { } additional ? [found, additional] : [found];
        }

        throw new ProjectException(
            ProjectFailure.Usage,
            $"No compose file found in {folder} or its parent directories.",
            $"Specify a file with -f FILE, or create {Names[0]}."
        );
    }

    public static bool IsOverride(string path) => Overrides.Contains(Path.GetFileName(path));

    /// <summary>Whether the folder or one of its parents has a compose file.</summary>
    public static bool Exists(string? folder) =>
        folder is not null
        && (Names.Any(name => File.Exists(Path.Combine(folder, name))) || Exists(Path.GetDirectoryName(folder)));

    private static string? FindInFolder(string folder, IEnumerable<string> names, Action<string> warn)
    {
        var found = names.Where(n => File.Exists(Path.Combine(folder, n))).ToList();
        if (found.Count > 1)
            warn(
                $"{folder} contains {string.Join(" and ", found)}; {found[0]} is used. Choose a file with -f FILE, or remove the others."
            );
        return found.Count > 0 ? Path.Combine(folder, found[0]) : null;
    }
}
