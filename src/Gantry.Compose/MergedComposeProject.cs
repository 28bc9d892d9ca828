using System.Globalization;
using System.Text.Json.Nodes;
using Gantry.Compose.Reading;
using Gantry.Model.Stacks;

namespace Gantry.Compose;

/// <summary>
/// A project's compose files as one document: includes and extends resolved, merged, in long forms, but not yet
/// validated. Contains the services of all profiles.
/// </summary>
public sealed class MergedComposeProject
{
    private readonly YamlNode.Mapping _root;

    private MergedComposeProject(YamlNode.Mapping root) => _root = root;

    /// <summary>All profiles of all services, sorted.</summary>
    public IReadOnlyList<string> Profiles
    {
        get
        {
            var services = (_root["services"] as YamlNode.Mapping)
                ?.Entries.Select(e => e.Value)
                .OfType<YamlNode.Mapping>()
                ?? [];
            var profiles = services
                .Select(s => s["profiles"])
                .OfType<YamlNode.Sequence>()
                .SelectMany(p => p.Items)
                .OfType<YamlNode.Scalar>();
            return [.. profiles.Select(p => p.Text).Distinct().Order(StringComparer.Ordinal)];
        }
    }

    /// <param name="stackName">Null uses <c>name:</c> of the file, else the name of the project folder.</param>
    /// <param name="interpolates">
    /// False leaves variables unchanged, and with them any short form that contains one.
    /// </param>
    /// <param name="problems">Problems of reading and merging; the values of keys are not checked.</param>
    /// <returns>Null if there is an error.</returns>
    public static MergedComposeProject? Read(
        string? stackName,
        Bundle bundle,
        bool interpolates,
        out IReadOnlyList<ComposeProblem> problems
    )
    {
        var collector = new ComposeProblemCollector();
        var merged = new ComposeReadPipeline(bundle, collector).RunToModel(stackName, interpolates);
        problems = collector.ToSortedList([.. bundle.ComposeFiles.Select(f => f.Path)]);
        return merged is null || collector.HasErrors ? null : new MergedComposeProject(merged);
    }

    /// <summary>
    /// Writes the project as a compose file with sorted keys. Relative paths stay relative to the project folder.
    /// </summary>
    public string Write(ComposeOutputFormat format) => ComposeFileWriter.Write((JsonObject)ToJsonNode(_root), format);

    private static JsonNode ToJsonNode(YamlNode node) =>
        node switch
        {
            YamlNode.Mapping map => new JsonObject(
                map.Entries.Select(e =>
                    KeyValuePair.Create(e.Key, e.Value.IsNull ? null : (JsonNode?)ToJsonNode(e.Value))
                )
            ),
            YamlNode.Sequence list => new JsonArray([.. list.Items.Select(i => i.IsNull ? null : ToJsonNode(i))]),
            YamlNode.Scalar scalar => ToJsonValue(scalar),
            _ => throw new ArgumentOutOfRangeException(nameof(node)),
        };

    // A number that would change when written stays text: 0755, 1_000, 1e3.
    private static JsonValue ToJsonValue(YamlNode.Scalar scalar)
    {
        if (scalar.Kind is ScalarKind.Bool)
            return JsonValue.Create(char.ToLowerInvariant(scalar.Text[0]) is 't');
        var isNumber = scalar.Kind is ScalarKind.Integer or ScalarKind.Float;
        return
            isNumber
            && decimal.TryParse(scalar.Text, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
            && FormatNumber(number) == scalar.Text
            ? JsonValue.Create(number)
            : JsonValue.Create(scalar.Text);
    }

    private static string FormatNumber(decimal number) => number.ToString(CultureInfo.InvariantCulture);
}

/// <summary>The format in which a compose file is written.</summary>
public enum ComposeOutputFormat
{
    Yaml,
    Json,
}
