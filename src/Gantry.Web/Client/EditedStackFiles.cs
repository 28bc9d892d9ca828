using System.Text.RegularExpressions;
using Gantry.Model.Stacks;

namespace Gantry.Web.Client;

/// <summary>The files of a stack in the editor. Immutable.</summary>
/// <param name="Compose">The compose files, in merge order; at least one.</param>
/// <param name="Named">Files that the compose files refer to, such as those of configs, and <c>.env</c>.</param>
public sealed partial record EditedStackFiles(IReadOnlyList<BundleFile> Compose, IReadOnlyList<BundleFile> Named)
{
    public const string EnvFile = ".env";

    public static EditedStackFiles New { get; } =
        new([new BundleFile("compose.yaml", ComposeStarterTemplate.All[0].Text)], []);

    public IEnumerable<BundleFile> All => Compose.Concat(Named);

    /// <summary>The top-level <c>name</c> of the first compose file, if that is a plain word; otherwise null.</summary>
    public string? ProjectName =>
        ProjectNameRegex().Match(Compose[0].Content) is { Success: true } match ? match.Groups[1].Value : null;

    /// <summary>Returns the path of a file in its project, or only its name if the deployer gave an absolute path.</summary>
    public static string GetLabel(BundleFile file) =>
        file.Path.StartsWith('/') ? Path.GetFileName(file.Path) : file.Path;

    public BundleFile? Find(string? path) => All.FirstOrDefault(f => f.Path == path);

    public EditedStackFiles WithContent(string path, string content)
    {
        return new EditedStackFiles(ReplaceContent(Compose), ReplaceContent(Named));

        IReadOnlyList<BundleFile> ReplaceContent(IReadOnlyList<BundleFile> files) =>
            [.. files.Select(f => f.Path == path ? f with { Content = content } : f)];
    }

    /// <summary>
    /// Adds an empty file. Its name determines whether it is a compose override file or a referenced file.
    /// </summary>
    public EditedStackFiles Add(string path) =>
        ComposeNameRegex().IsMatch(path)
            ? this with
            {
                Compose = [.. Compose, new BundleFile(path, "")],
            }
            : this with
            {
                Named = [.. Named, new BundleFile(path, "")],
            };

    public EditedStackFiles Remove(string path) =>
        new([.. Compose.Where(f => f.Path != path)], [.. Named.Where(f => f.Path != path)]);

    public Bundle ToBundle() =>
        new(Compose, Named, new Dictionary<string, string>(), []) { EnvFile = Find(EnvFile)?.Path };

    [GeneratedRegex(@"^(docker-)?compose(\.[^/]+)?\.ya?ml$")]
    private static partial Regex ComposeNameRegex();

    [GeneratedRegex("""^name: +["']?([\w-]+)["']?\s""", RegexOptions.Multiline)]
    private static partial Regex ProjectNameRegex();
}
