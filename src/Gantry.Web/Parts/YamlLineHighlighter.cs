using System.Text.RegularExpressions;

namespace Gantry.Web.Parts;

/// <summary>Splits a line of YAML into tokens for syntax highlighting. Only the server parses the file.</summary>
public static partial class YamlLineHighlighter
{
    /// <returns>The line, split into tokens with their CSS classes.</returns>
    public static IEnumerable<(string Text, string Kind)> Tokenize(string line)
    {
        var index = 0;
        foreach (Match match in TokenRegex().Matches(line))
        {
            if (match.Index > index)
                yield return (line[index..match.Index], "");
            yield return (
                match.Value,
                match.Groups.Keys.First(k => !char.IsAsciiDigit(k[0]) && match.Groups[k].Success)
            );
            index = match.Index + match.Length;
        }

        if (index < line.Length)
            yield return (line[index..], "");
    }

    [GeneratedRegex(
        """
            (?<yaml_comment>(?<=^|\s)\#.*$)
            |(?<yaml_key>(?<=^[\s-]*|[{,]\s*)("[^"]*"|'[^']*'|[\w./$-]+)(?=\s*:(\s|$)))
            |(?<yaml_variable>\$\{[^}]*\}|\$\w+)
            |(?<yaml_string>"([^"\\]|\\.)*"|'[^']*')
            |(?<yaml_value>(?<=[\s\[,:])(true|false|null|\d+(\.\d+)?)(?=[\s,\]}]|$))
            |(?<yaml_anchor>(?<=\s)[&*]\w+|<<(?=:))
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant
    )]
    private static partial Regex TokenRegex();
}
