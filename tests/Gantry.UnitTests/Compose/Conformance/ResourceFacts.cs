using Gantry.Compose.Reading;

namespace Gantry.UnitTests.Compose.Conformance;

/// <summary>
/// Normalizes the networks or volumes of a <c>config</c> output, as <see cref="ServiceFacts"/> does for services.
/// </summary>
internal static class ResourceFacts
{
    /// <returns>The facts of each resource, by its name without the stack prefix.</returns>
    public static Dictionary<string, SortedDictionary<string, string>> Collect(
        YamlNode.Mapping root,
        string section,
        ConfigValues values
    ) =>
        (root[section] as YamlNode.Mapping)
            ?.Entries.DistinctBy(e => values.GetName(root, section, e.Key))
            .ToDictionary(e => values.GetName(root, section, e.Key), e => Facts(e.Value, values))
        ?? [];

    private static SortedDictionary<string, string> Facts(YamlNode node, ConfigValues values)
    {
        var facts = new SortedDictionary<string, string>(StringComparer.Ordinal);
        var map = node as YamlNode.Mapping ?? ConfigValues.NoMap;
        foreach (var (key, text) in map.Entries.SelectMany(e => Leaves(e.Key, e.Value, values)))
        {
            var isDefault =
                (key, text)
                is
                    ("driver", "bridge" or "local" or "")
                    or
                    ("ipam.driver", "default")
                    or
                    ("internal" or "attachable" or "external", "false");
            if (!isDefault && key is not ("name" or "external.name"))
                facts[key] = text;
        }

        if (map["external"] is YamlNode.Mapping)
            facts["external"] = "true";
        return facts;
    }

    private static IEnumerable<(string Key, string Text)> Leaves(string key, YamlNode node, ConfigValues values) =>
        node switch
        {
            YamlNode.Mapping map => map.Entries.SelectMany(e => Leaves($"{key}.{e.Key}", e.Value, values)),
            YamlNode.Sequence list when key.EndsWith("labels", StringComparison.Ordinal) => list
                .Items.Select(values.GetText)
                .Select(t => ($"{key}.{t.Split('=')[0]}", t.Contains('=') ? t[(t.IndexOf('=') + 1)..] : "")),
            YamlNode.Sequence list => list.Items.SelectMany((item, i) => Leaves($"{key}[{i}]", item, values)),
            { IsNull: true } => [],
            _ => [(key, values.GetText(node))],
        };
}
