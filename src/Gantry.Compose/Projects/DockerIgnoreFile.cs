using Gantry.Host.Files;
using Gantry.Model.ProjectFiles;

namespace Gantry.Compose.Projects;

/// <summary>
/// The patterns of a <c>.dockerignore</c> file.
/// source: https://docs.docker.com/build/concepts/context/#dockerignore-files
/// </summary>
internal sealed class DockerIgnoreFile(IEnumerable<string> lines)
{
    private const int MaxBytes = 16 << 10;

    private readonly List<(bool Excludes, PathPattern Pattern)> _patterns =
    [
        .. from line in lines.Select(line => line.Trim())
        let names = (line is ['!', .. var exception] ? Widen(exception.Trim()) : line)
            .Split('/')
            .Where(name => name is not ("" or "."))
            .ToArray()
        where names.Length > 0 && line[0] != '#'
        select (line[0] != '!', new PathPattern(names, negations: "^")),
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
        return _patterns.FindLast(line => line.Pattern.MatchesOrContains(names)).Excludes;
    }

    /// <summary>Whether nothing in this folder can count, so that it need not be read.</summary>
    public bool ExcludesWholeFolder(string folder) =>
        Excludes(folder) && _patterns.TrueForAll(line => line.Excludes || !line.Pattern.MayReach(folder.Split('/')));

    // An exception must never match less than it does for Docker.
    private static string Widen(string pattern)
    {
        var names = pattern.Split('/');
        var inexact = Array.FindIndex(names, name => name != "**" && name.Contains("**", StringComparison.Ordinal));
        return names.Contains("..") ? "**" : string.Join('/', inexact < 0 ? names : [.. names[..inexact], "**"]);
    }
}
