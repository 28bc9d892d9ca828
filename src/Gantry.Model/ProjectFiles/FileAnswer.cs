using System.Text.RegularExpressions;

namespace Gantry.Model.ProjectFiles;

/// <summary>What to do with a path in a writable relative mount. See docs/project-files.md.</summary>
/// <param name="Kind"><c>config</c> and <c>data</c> hold from now on, and <c>replace</c> for one deploy.</param>
/// <param name="Path">Relative to the project folder, for example <c>./app/uploads</c>.</param>
public sealed partial record FileAnswer(string Kind, string Path)
{
    public const string Config = "config";
    public const string Data = "data";
    public const string Replace = "replace";
    public const string Parameter = "files";

    /// <summary>Parses <c>config:./conf,data:./db</c>.</summary>
    /// <returns>Null if the text does not begin with a kind.</returns>
    public static List<FileAnswer>? ParseList(string text) =>
        KindRegex().Split(text) is ["", .. var parts]
            ? [.. parts.Chunk(2).Select(pair => new FileAnswer(pair[0], ProjectPath.Normalize(pair[1])))]
            : null;

    public static string FormatList(IEnumerable<FileAnswer> answers) =>
        string.Join(',', answers.Select(answer => $"{answer.Kind}:{answer.Path}"));

    public string ToOption() => $"--{Kind}-files {(Path.Contains(' ') ? $"'{Path}'" : Path)}";

    public string Describe() =>
        Kind switch
        {
            Config => $"{Path} is configuration: deploys change and remove its files from now on",
            Data => $"{Path} is data: deploys leave it alone from now on",
            _ => $"replace {Path} this once, and keep what it has now in another volume",
        };

    [GeneratedRegex("(?:^|,)(config|data|replace):")]
    private static partial Regex KindRegex();
}
