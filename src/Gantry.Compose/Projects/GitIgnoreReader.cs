using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;

namespace Gantry.Compose.Projects;

/// <summary>Reads the <c>.gitignore</c> files in and above a mounted source.</summary>
public static class GitIgnoreReader
{
    private const string FileName = ".gitignore";
    private const int MaxBytes = 64 << 10;

    /// <param name="checkout">The root of the git checkout.</param>
    /// <param name="source">An absolute path, which need not exist.</param>
    /// <returns>Null if the source is outside the checkout.</returns>
    public static GitIgnoreRules? Read(string checkout, string source, ProjectTree? tree)
    {
        checkout = SymbolicLinkResolver.Resolve(checkout);
        var names = Path.GetRelativePath(checkout, SymbolicLinkResolver.Resolve(source))
            .Split(Path.DirectorySeparatorChar);
        if (names[0] == "..")
            return null;

        var path = names is ["."] ? "" : string.Join('/', names);
        var inner = (tree?.Files ?? [])
            .Where(file => Path.GetFileName(file.Path) == FileName)
            .Select(file => ProjectFile.GetParent($"{path}/{file.Path}".TrimStart('/')));
        var files =
            from folder in ProjectFile.GetSelfAndFolders(path).Append("").Union(inner)
            let file = new FileInfo(Path.Combine(checkout, folder, FileName))
            where file is { Exists: true, LinkTarget: null, Length: > 0 }
            // In doubt, a file counts as ignored, which keeps it.
            select (folder, file.Length > MaxBytes ? "*" : File.ReadAllText(file.FullName));
        return new(path, files.ToDictionary());
    }
}
