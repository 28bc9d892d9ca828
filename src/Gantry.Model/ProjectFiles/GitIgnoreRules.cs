using System.IO.Enumeration;
using System.Text.RegularExpressions;

namespace Gantry.Model.ProjectFiles;

/// <summary>The <c>.gitignore</c> files that apply to a mounted source. Source: https://git-scm.com/docs/gitignore</summary>
/// <param name="SourcePath">Where the source is in its checkout; empty for the root.</param>
/// <param name="Files">The text of each file, by the path of its folder in the checkout.</param>
public sealed partial record GitIgnoreRules(string SourcePath, IReadOnlyDictionary<string, string> Files)
{
    /// <summary>Whether git ignores an entry. A range such as <c>[a-c]</c> is taken to match any character.</summary>
    /// <param name="path">Relative to the source.</param>
    public bool Ignores(string path, bool isFolder)
    {
        var names = $"{SourcePath}/{path}".Split('/', StringSplitOptions.RemoveEmptyEntries);
        return Enumerable
            .Range(1, names.Length)
            .Any(count => IsExcluded(names[..count], isFolder || count < names.Length));
    }

    // Not a regular expression, whose time the author of a pattern could choose.
    private static bool Matches(string pattern, string[] names)
    {
        var parts = RangeRegex().Replace(pattern, "?").Split('/', StringSplitOptions.RemoveEmptyEntries).ToList();
        if (!pattern.Contains('/'))
            parts.Insert(0, "**");
        if (parts is [.., "**"])
            parts.Add("*");

        List<int> positions = [0];
        foreach (var part in parts.TakeWhile(_ => positions.Count > 0))
            positions =
                part == "**"
                    ? [.. Enumerable.Range(positions[0], names.Length - positions[0] + 1)]
                    :
                    [
                        .. from index in positions
                        where
                            index < names.Length
                            && FileSystemName.MatchesSimpleExpression(part, names[index], ignoreCase: false)
                        select index + 1,
                    ];
        return positions.Contains(names.Length);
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

    [GeneratedRegex(@"(?<!\\)\[[^\]]{1,64}\]")]
    private static partial Regex RangeRegex();
}
