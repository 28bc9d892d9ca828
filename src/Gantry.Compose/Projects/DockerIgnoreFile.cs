using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Gantry.Host.Files;

namespace Gantry.Compose.Projects;

/// <summary>
/// The patterns of a <c>.dockerignore</c> file, without character classes.
/// source: https://docs.docker.com/build/concepts/context/#dockerignore-files
/// </summary>
internal sealed partial class DockerIgnoreFile(IEnumerable<string> lines)
{
    private const int MaxBytes = 16 << 10;

    private readonly List<(bool Excludes, string[] Names)> _patterns =
    [
        .. from line in lines.Select(line => line.Trim())
        let names = (line is ['!', .. var exception] ? Widen(exception.Trim()) : line)
            .Split('/')
            .Where(name => name is not ("" or "."))
            .ToArray()
        where names.Length > 0 && line[0] != '#'
        select (line[0] != '!', names),
    ];

    /// <param name="path">Null excludes nothing, and so does a file that is too large.</param>
    public static DockerIgnoreFile Read(string? path) =>
        new(
            path is null || new FileInfo(SymbolicLinkResolver.Resolve(path)).Length > MaxBytes
                ? []
                : File.ReadLines(path)
        );

    /// <param name="path">Relative to the build context.</param>
    public bool Excludes(string path)
    {
        var names = path.Split('/');
        return _patterns.FindLast(pattern => Matches(pattern.Names, names)).Excludes;
    }

    /// <summary>Whether nothing in this folder can count, so that it need not be read.</summary>
    public bool ExcludesWholeFolder(string folder) =>
        Excludes(folder)
        && _patterns.TrueForAll(pattern => pattern.Excludes || !MayReach(pattern.Names, folder.Split('/')));

    private static bool MayReach(string[] pattern, string[] folder) =>
        pattern.Contains("**")
        || pattern
            .Zip(folder)
            .All(pair => FileSystemName.MatchesSimpleExpression(pair.First, pair.Second, ignoreCase: false));

    // An exception must never match less than it does for Docker.
    private static string Widen(string pattern)
    {
        var names = CharacterClass().Replace(pattern, "?").Split('/');
        var inexact = Array.FindIndex(names, name => name != "**" && name.Contains("**", StringComparison.Ordinal));
        return names.Contains("..") ? "**" : string.Join('/', inexact < 0 ? names : [.. names[..inexact], "**"]);
    }

    [GeneratedRegex(@"\[[^\]/]+\]")]
    private static partial Regex CharacterClass();

    // A pattern that matches a folder matches all that is in it. After a mismatch, the last ** takes one more folder.
    private static bool Matches(string[] pattern, string[] names)
    {
        var (part, name, retryPart, retryName) = (0, 0, 0, 0);
        while (part < pattern.Length && name < names.Length)
        {
            if (pattern[part] == "**")
                (retryPart, retryName) = (++part, name);
            else if (FileSystemName.MatchesSimpleExpression(pattern[part], names[name], ignoreCase: false))
                (part, name) = (part + 1, name + 1);
            else if (retryPart > 0)
                (part, name) = (retryPart, ++retryName);
            else
                return false;
        }

        return part == pattern.Length;
    }
}
