namespace Gantry.Model.ProjectFiles;

/// <summary>The <c>.gitignore</c> files that apply to a mounted source. Source: https://git-scm.com/docs/gitignore</summary>
/// <param name="SourcePath">Where the source is in its checkout; empty for the root.</param>
/// <param name="Files">The text of each file, by the path of its folder in the checkout.</param>
public sealed record GitIgnoreRules(string SourcePath, IReadOnlyDictionary<string, string> Files)
{
    /// <summary>Whether git ignores an entry.</summary>
    /// <param name="path">Relative to the source.</param>
    public bool Ignores(string path, bool isFolder)
    {
        var names = $"{SourcePath}/{path}".Split('/', StringSplitOptions.RemoveEmptyEntries);
        return Enumerable
            .Range(1, names.Length)
            .Any(count => IsExcluded(names[..count], isFolder || count < names.Length));
    }

    private static bool Matches(string pattern, string[] names)
    {
        var parts = pattern.Split('/', StringSplitOptions.RemoveEmptyEntries).ToList();
        if (!pattern.Contains('/'))
            parts.Insert(0, PathPattern.AnyFolders);
        if (parts is [.., PathPattern.AnyFolders])
            parts.Add("*");
        return new PathPattern(parts, negations: "!^").Matches(names);
    }

    private bool IsExcluded(string[] names, bool isFolder) =>
        (
            from depth in Enumerable.Range(0, names.Length)
            from text in (Files.GetValueOrDefault(string.Join('/', names[..depth])) ?? "").Split('\n')
            let line = text.TrimEnd()
            where line is [not '#', ..] && (isFolder || !line.EndsWith('/'))
            where Matches(line.TrimStart('!').TrimEnd('/'), names[depth..])
            select !line.StartsWith('!')
        ).LastOrDefault();
}
