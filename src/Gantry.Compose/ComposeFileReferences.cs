using Gantry.Compose.Interpolation;
using Gantry.Compose.LongForms;
using Gantry.Compose.Mapping;
using Gantry.Compose.Merging;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>
/// Lists what a client must put into a bundle besides the compose files. The client asks twice: first for variables,
/// because paths may contain some, then with their values for files. It also calls <see cref="FindEnvFileVariables"/>
/// for every env file that it finds.
/// </summary>
/// <param name="Variables">
/// Names to look up in the environment and <c>.env</c>; unset ones are left out of the bundle. Sorted.
/// </param>
/// <param name="Files">Env files, label files, seccomp profiles, certificates and the files of <c>extends</c>, in the order of the
/// text. Files of <c>extends</c> have needs of their own: <see cref="CollectFromBase"/>.</param>
/// <param name="Includes">
/// The includes, in file order. Use <see cref="CollectFromInclude"/> to find the references of each.
/// </param>
public sealed record ComposeFileReferences(
    IReadOnlyCollection<string> Variables,
    IReadOnlyList<ReferencedFile> Files,
    IReadOnlyList<ReferencedInclude> Includes
)
{
    // Paths in compose files are relative to the project folder, wherever the files themselves are.
    /// <param name="yamlCache">Cache of parsed files.</param>
    public static ComposeFileReferences Collect(
        IReadOnlyList<BundleFile> composeFiles,
        IReadOnlyDictionary<string, string> variables,
        ParsedYamlCache? yamlCache = null
    ) => Collect(composeFiles, ".", variables, yamlCache);

    /// <summary>Lists the needs of a file of <c>extends</c>, whose paths are relative to its own folder.</summary>
    /// <param name="file">The file's path, as in <see cref="ReferencedFile"/>.</param>
    public static ComposeFileReferences CollectFromBase(
        BundleFile file,
        IReadOnlyDictionary<string, string> variables
    ) => Collect([file], PathNormalizer.GetFolder(PathNormalizer.Clean(file.Path)), variables) with { Includes = [] };

    /// <summary>Lists the needs of the files of an <c>include</c>.</summary>
    /// <param name="variables">
    /// The variables, including those from the include's own env files: <see cref="IncludedFileVariableResolver"/>.
    /// </param>
    public static ComposeFileReferences CollectFromInclude(
        ReferencedInclude include,
        IReadOnlyList<BundleFile> files,
        IReadOnlyDictionary<string, string> variables
    ) => Collect(files, include.Folder, variables);

    /// <summary>
    /// Lists the external variables that an env file uses: in its values, and as names without a value. Sorted.
    /// </summary>
    public static IReadOnlyCollection<string> FindEnvFileVariables(string text) => DotenvParser.FindVariableNames(text);

    private static ComposeFileReferences Collect(
        IReadOnlyList<BundleFile> composeFiles,
        string folder,
        IReadOnlyDictionary<string, string> variables,
        ParsedYamlCache? yamlCache = null
    )
    {
        yamlCache ??= new ParsedYamlCache();
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var files = new List<ReferencedFile>();
        var includes = new List<ReferencedInclude>();

        // Problems are reported when the bundle is read; ignore them here.
        var problems = new ComposeProblemCollector();
        foreach (var file in composeFiles)
        {
            foreach (var document in yamlCache.Read(file, problems) ?? [])
            {
                ReferencedVariableFinder.Collect(document, names);
                if (document is not YamlNode.Mapping map)
                    continue;
                files.AddRange(FindFiles(map, folder, variables, problems));
                includes.AddRange(FindIncludes(map, folder, variables, problems));
            }

            // A bind mount may start with ~ after its variables are replaced.
            if (file.Content.Contains('~'))
                names.Add("HOME");
        }

        return new ComposeFileReferences(names, [.. files.DistinctBy(f => f.Path)], includes);
    }

    private static IEnumerable<ReferencedInclude> FindIncludes(
        YamlNode.Mapping document,
        string folder,
        IReadOnlyDictionary<string, string> variables,
        ComposeProblemCollector problems
    )
    {
        if (
            document["include"] is not { } declared
            || ListNormalizer.ToIncludes(
                new YamlValue(new InterpolationStage(variables, problems).Expand(declared), "", problems)
            )
                is not YamlNode.Sequence items
        )
            yield break;
        foreach (var item in items.Items)
        {
            var declaration = new IncludeDeclaration();
            ExtendsAndIncludeMapper.IncludeTable.Read(new YamlValue(item, "", problems), declaration);
            if (declaration.Paths.Count > 0 && !declaration.Paths.Any(RemoteComposePathDetector.Is))
                yield return ReferencedInclude.FromDeclaration(declaration, folder);
        }
    }

    private static IEnumerable<ReferencedFile> FindFiles(
        YamlNode.Mapping document,
        string folder,
        IReadOnlyDictionary<string, string> variables,
        ComposeProblemCollector problems
    )
    {
        if (document["services"] is not YamlNode.Mapping services)
            return [];
        var interpolation = new InterpolationStage(variables, problems);
        return services
            .Entries.Select(e => e.Value)
            .OfType<YamlNode.Mapping>()
            .SelectMany(s =>
                FindEnvFiles(s, interpolation, problems)
                    .Concat(FindLabelFiles(s, interpolation, problems))
                    .Concat(FindBaseFile(s, interpolation))
            )
            .Where(f => !RemoteComposePathDetector.Is(f.Path))
            .Select(f => f with { Path = PathNormalizer.Join(folder, f.Path) })
            .Concat(
                services
                    .Entries.Select(e => e.Value)
                    .OfType<YamlNode.Mapping>()
                    .SelectMany(s => FindProfiles(s, interpolation).Concat(FindCertificates(s, interpolation)))
            );
    }

    private static IEnumerable<ReferencedFile> FindEnvFiles(
        YamlNode.Mapping service,
        InterpolationStage interpolation,
        ComposeProblemCollector problems
    )
    {
        if (
            service["env_file"] is not { } declared
            || ListNormalizer.ToPaths(new YamlValue(interpolation.Expand(declared), "", problems))
                is not YamlNode.Sequence files
        )
            yield break;
        foreach (var file in files.Items.OfType<YamlNode.Mapping>())
        {
            if (file["path"] is YamlNode.Scalar { Text.Length: > 0 } path)
                yield return new ReferencedFile(
                    path.Text,
                    (file["required"] as YamlNode.Scalar)?.Text is not "false",
                    ReferencedFileKind.EnvFile
                );
        }
    }

    private static IEnumerable<ReferencedFile> FindLabelFiles(
        YamlNode.Mapping service,
        InterpolationStage interpolation,
        ComposeProblemCollector problems
    ) =>
        service["label_file"] is { } declared
        && ListNormalizer.ToList(new YamlValue(interpolation.Expand(declared), "", problems)) is YamlNode.Sequence files
            ? files
                .Items.OfType<YamlNode.Scalar>()
                .Where(f => f.Text.Length > 0)
                .Select(f => new ReferencedFile(f.Text, true, ReferencedFileKind.LabelFile))
            : [];

    private static IEnumerable<ReferencedFile> FindProfiles(
        YamlNode.Mapping service,
        InterpolationStage interpolation
    ) =>
        service["security_opt"] is { } declared && interpolation.Expand(declared) is YamlNode.Sequence options
            ? options
                .Items.OfType<YamlNode.Scalar>()
                .Select(o => SecurityOptionMapper.GetProfilePath(o.Text))
                .OfType<string>()
                .Select(p => new ReferencedFile(p, true, ReferencedFileKind.SeccompProfile))
            : [];

    private static IEnumerable<ReferencedFile> FindCertificates(
        YamlNode.Mapping service,
        InterpolationStage interpolation
    )
    {
        if ((service["x-gantry"] as YamlNode.Mapping)?["ingress"] is not { } ingress)
            yield break;
        var routes = ingress is YamlNode.Sequence list ? list.Items : [ingress];
        foreach (var route in routes.OfType<YamlNode.Mapping>())
        {
            if (
                (route["backend_tls"] as YamlNode.Mapping)?["ca"] is { } declared
                && interpolation.Expand(declared) is YamlNode.Scalar ca
                && BackendTlsMapper.IsPath(ca.Text)
            )
                yield return new ReferencedFile(ca.Text, true, ReferencedFileKind.Certificate);
        }
    }

    private static IEnumerable<ReferencedFile> FindBaseFile(YamlNode.Mapping service, InterpolationStage interpolation)
    {
        if (
            service["extends"] is YamlNode.Mapping extends
            && extends["file"] is { } file
            && interpolation.Expand(file) is YamlNode.Scalar { Text.Length: > 0 } path
        )
            yield return new ReferencedFile(path.Text, true, ReferencedFileKind.Compose);
    }
}

/// <summary>A file that a compose file refers to.</summary>
/// <param name="Path">
/// The path as written in the compose file, with variables replaced: relative to the project folder.
/// </param>
/// <param name="IsRequired">False if the file may be missing.</param>
public sealed record ReferencedFile(string Path, bool IsRequired, ReferencedFileKind Kind);

/// <summary>The purpose of a file that a compose file refers to.</summary>
public enum ReferencedFileKind
{
    EnvFile,

    LabelFile,

    /// <summary>A file that <c>security_opt</c> refers to.</summary>
    SeccompProfile,

    /// <summary>A file that <c>backend_tls.ca</c> of a route refers to.</summary>
    Certificate,

    /// <summary>A file that <c>extends</c> refers to.</summary>
    Compose,
}

/// <summary>Files that one entry of <c>include</c> refers to. All paths are relative to the project folder.</summary>
/// <param name="Paths">Compose files with normalized paths, in merge order.</param>
/// <param name="Folder">The folder to which their relative paths refer.</param>
/// <param name="EnvFiles">Env files for this include; a later one wins.</param>
public sealed record ReferencedInclude(
    IReadOnlyList<string> Paths,
    string Folder,
    IReadOnlyList<ReferencedFile> EnvFiles
)
{
    /// <param name="from">The folder to which the including file's paths are relative.</param>
    internal static ReferencedInclude FromDeclaration(IncludeDeclaration declaration, string from)
    {
        var paths = declaration.Paths.Select(p => ResolvePath(from, p)).ToList();
        var folder = declaration.ProjectDirectory is { } specified
            ? ResolvePath(from, specified)
            : PathNormalizer.GetFolder(paths[0]);
        if (folder.Length == 0)
            folder = ".";
        IReadOnlyList<ReferencedFile> envFiles =
            declaration.EnvFiles.Count > 0
                ?
                [
                    .. declaration
                        .EnvFiles.Where(f => f is not "/dev/null")
                        .Select(f => new ReferencedFile(ResolvePath(from, f), true, ReferencedFileKind.EnvFile)),
                ]
                : [new ReferencedFile(PathNormalizer.Clean($"{folder}/.env"), false, ReferencedFileKind.EnvFile)];
        return new ReferencedInclude(paths, folder, envFiles);
    }

    private static string ResolvePath(string from, string path) =>
        RemoteComposePathDetector.Is(path) ? path : PathNormalizer.Clean(PathNormalizer.Join(from, path));
}
