namespace Gantry.Model.ProjectFiles;

/// <summary>
/// Paths relative to the folder of a Compose project, in one of the forms <c>.</c>, <c>./a/b</c>, <c>..</c> and <c>../a</c>. Pure.
/// </summary>
public static class ProjectPath
{
    /// <param name="path">A relative path that has <c>..</c> only at its start.</param>
    public static string Normalize(string path) =>
        path.Split('/').Where(name => name is not ("" or ".")).ToList() switch
        {
            ["..", ..] and var names => string.Join('/', names),
            var names => string.Join('/', names.Prepend(".")),
        };

    /// <summary>Whether the path is the folder, or lies in it. Paths that start at different levels never do.</summary>
    public static bool Contains(string folder, string path) =>
        CountLevelsUp(folder) == CountLevelsUp(path) && $"{path}/".StartsWith($"{folder}/", StringComparison.Ordinal);

    /// <summary>Returns the path of an entry in the tree of this folder.</summary>
    public static string Join(string folder, string entry) => entry.Length == 0 ? folder : $"{folder}/{entry}";

    /// <summary>The reverse of <see cref="Join"/>.</summary>
    public static string GetEntry(string folder, string path) => path[folder.Length..].TrimStart('/');

    /// <summary>Names the first few paths, and counts the others.</summary>
    public static string FormatList(IReadOnlyCollection<string> paths, int maxShown = 3) =>
        string.Join(", ", paths.Take(maxShown))
        + (paths.Count > maxShown ? $", and {paths.Count - maxShown} more" : "");

    public static int CountLevelsUp(string path) => path.Split('/').Count(name => name == "..");

    /// <summary>Returns the path, and then each folder that contains it.</summary>
    public static IEnumerable<string> GetSelfAndParents(string path)
    {
        for (; Path.GetFileName(path) is not ("." or ".."); path = path[..path.LastIndexOf('/')])
            yield return path;
        yield return path;
    }
}
