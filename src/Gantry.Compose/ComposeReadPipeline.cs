using Gantry.Compose.Interpolation;
using Gantry.Compose.Mapping;
using Gantry.Compose.Merging;
using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>
/// Runs the stages in the specification's order: parse, interpolate each file, long forms, include, extends, merge the
/// files, map, check. A stage that finds an error reports it and continues, so that one run shows all problems.
/// </summary>
internal sealed class ComposeReadPipeline(
    Bundle bundle,
    ComposeProblemCollector problems,
    ParsedYamlCache? yamlCache = null
)
{
    private const string ProjectNameVariable = "COMPOSE_PROJECT_NAME";

    private IReadOnlyCollection<string> _extended = [];

    public StackSpec? Run(string? stackName)
    {
        if (bundle.Selection is { } selection)
            problems.IgnoredServices.UnionWith(FindUnneededServices(stackName, selection));
        return Map(stackName);
    }

    /// <summary>Runs the stages up to the merged document, which includes the stack's name.</summary>
    public YamlNode.Mapping? RunToModel(string? stackName, bool interpolates) =>
        Merge(stackName, interpolates, out var name)
            ?.With("name", new SourcePosition("", 1, 1), YamlNode.CreateText(new SourcePosition("", 1, 1), name));

    /// <inheritdoc cref="ComposeReader.ReadOutline"/>
    public ComposeOutline? RunToOutline(string? stackName)
    {
        if (Parse() is not { } documents)
            return null;
        var services = documents.Select(document => document.Find("services")?.Value).OfType<YamlNode.Mapping>();
        var secrets =
            from section in documents.Select(document => document.Find("secrets")?.Value).OfType<YamlNode.Mapping>()
            from entry in section.Entries
            where entry.Value is not YamlNode.Mapping keys || (keys["external"] ?? keys["name"]) is null
            select entry.Key;
        return new ComposeOutline(
            ResolveStackName(stackName, documents),
            [.. services.SelectMany(all => all.Entries).Select(entry => entry.Key)],
            [.. secrets]
        );
    }

    private StackSpec? Map(string? stackName) =>
        Merge(stackName, interpolates: true, out var name) is { } merged
            ? new StackSpecMapper(name, bundle, problems).Map(merged)
            : null;

    // Dependencies are known only after the last stage, so the files are read twice.
    private IEnumerable<string> FindUnneededServices(string? stackName, ServiceSelection selection)
    {
        var trial = new ComposeReadPipeline(
            bundle with
            {
                Selection = new(selection.Names),
            },
            new ComposeProblemCollector(),
            yamlCache
        );
        var omitted = trial.Map(stackName)?.OmittedServices ?? [];
        return omitted.Except(trial._extended);
    }

    private YamlNode.Mapping? Merge(string? stackName, bool interpolates, out string name)
    {
        name = "";
        if (Parse() is not { } documents)
            return null;

        name = ResolveStackName(stackName, documents);
        var variables = new Dictionary<string, string>(bundle.Variables, StringComparer.Ordinal)
        {
            [ProjectNameVariable] = name,
        };
        var merger = new ComposeProjectMerger(bundle, interpolates, problems);
        _extended = merger.ExtendedServices;
        return merger.Read(
            documents,
            new ComposeReadSettings(".", variables, new Dictionary<string, string>(), [], IsIncluded: false)
        );
    }

    /// <summary>
    /// Parses every document of every file; null if one of them is invalid, because nothing can be said about the rest
    /// then.
    /// </summary>
    private List<YamlNode.Mapping>? Parse()
    {
        var documents = new List<YamlNode.Mapping>();
        var isWhole = true;
        foreach (var file in bundle.ComposeFiles)
        {
            var read = ComposeDocumentReader.Read(file, problems, yamlCache);
            isWhole &= read is not null;
            documents.AddRange(read ?? []);
        }

        if (documents.Count > 0 || !isWhole)
            return isWhole ? documents : null;
        var position = new SourcePosition(bundle.ComposeFiles.Count > 0 ? bundle.ComposeFiles[0].Path : "", 1, 1);
        problems.AddError(
            position,
            "empty_file",
            "The compose file is empty.",
            "Add `services:` with at least one service."
        );
        return null;
    }

    private string ResolveStackName(string? specified, List<YamlNode.Mapping> documents)
    {
        var declared = documents
            .Select(d => d.Find("name"))
            .LastOrDefault(e => e is { Value: YamlNode.Scalar { Kind: not ScalarKind.Null } });
        if (declared is { Value: not YamlNode.Scalar { Kind: ScalarKind.Text } })
            new YamlValue(declared.Value, "name", problems).ReportTypeMismatch("text");

        var (name, position) = (specified, new SourcePosition(bundle.ComposeFiles[0].Path, 1, 1));
        if (name is null && declared?.Value is YamlNode.Scalar scalar)
        {
            // Problems of the interpolation are reported when the whole file is interpolated.
            var expanded = new InterpolationStage(bundle.Variables, new ComposeProblemCollector()).Expand(scalar);
            (name, position) = (((YamlNode.Scalar)expanded).Text, scalar.Position);
        }

        name ??= ResourceNameValidator.FromFolder(PathNormalizer.GetName(bundle.ProjectDirectory ?? ""));
        if (name.Length == 0)
            problems.AddError(
                position,
                "no_stack_name",
                "The stack has no name.",
                "Pass a name on the command line, or set `name:` in the file."
            );
        else if (!ResourceNameValidator.IsStackName(name))
            problems.AddError(
                position,
                "bad_name",
                $"{ComposeProblemCollector.Quote(name)} is not a valid stack name: use up to 63 lower-case letters, digits, _ and -, starting with a letter or digit."
            );
        return name;
    }
}
