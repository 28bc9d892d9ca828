using Gantry.Compose.Reading;

namespace Gantry.Compose.Interpolation;

/// <summary>Finds the variables that a compose file refers to. A client puts only these into the bundle.</summary>
internal static class ReferencedVariableFinder
{
    /// <summary>
    /// Returns the variable names, sorted. Empty for a text that is not valid YAML: reading it later reports why.
    /// </summary>
    public static IReadOnlyCollection<string> Find(string text)
    {
        var names = new SortedSet<string>(StringComparer.Ordinal);
        foreach (var document in YamlParser.Read("", text, new ComposeProblemCollector()) ?? [])
            Collect(document, names);
        return names;
    }

    public static void Collect(YamlNode node, ISet<string> names)
    {
        switch (node)
        {
            case YamlNode.Scalar scalar:
                VariableInterpolator.CollectNames(scalar.Text, names);
                break;
            case YamlNode.Sequence list:
                foreach (var item in list.Items)
                    Collect(item, names);
                break;
            case YamlNode.Mapping map:
                foreach (var entry in map.Entries)
                {
                    Collect(entry.Value, names);
                    if (entry.Key is "environment" or "args")
                        CollectPassedThrough(entry.Value, names);
                }

                break;
        }
    }

    // `environment: [NAME]` and `environment: {NAME: }` pass a variable of the client through; so do build arguments.
    private static void CollectPassedThrough(YamlNode environment, ISet<string> names)
    {
        var passed = environment switch
        {
            YamlNode.Sequence list => list
                .Items.OfType<YamlNode.Scalar>()
                .Select(i => i.Text)
                .Where(t => t.Length > 0 && !t.Contains('=')),
            YamlNode.Mapping map => map.Entries.Where(e => e.Value.IsNull).Select(e => e.Key),
            _ => [],
        };
        names.UnionWith(passed);
    }
}
