using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose;

/// <summary>Reads a YAML settings file: one mapping of names to values.</summary>
public static class YamlSettingsReader
{
    /// <param name="names">The allowed settings; any other is a problem.</param>
    /// <returns>The settings. Do not use them if there are problems.</returns>
    public static IReadOnlyDictionary<string, string> Read(
        string path,
        string text,
        IReadOnlyCollection<string> names,
        out IReadOnlyList<ComposeProblem> problems
    )
    {
        var collector = new ComposeProblemCollector();
        var values = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var document in YamlParser.Read(path, text, collector) ?? [])
        {
            if (document is YamlNode.Mapping map)
                ReadEntries(map, names, values, collector);
            else if (!document.IsNull)
                collector.AddError(
                    document.Position,
                    "bad_type",
                    $"This file is {document.KindName}, not a mapping of names to values."
                );
        }

        problems = collector.ToSortedList([path]);
        return values;
    }

    private static void ReadEntries(
        YamlNode.Mapping map,
        IReadOnlyCollection<string> names,
        Dictionary<string, string> values,
        ComposeProblemCollector problems
    )
    {
        foreach (var entry in map.Entries)
        {
            if (!names.Contains(entry.Key))
                problems.AddError(
                    entry.KeyPosition,
                    "unknown_key",
                    $"Unknown setting {ComposeProblemCollector.Quote(entry.Key)}.",
                    SuggestKey(entry.Key, names)
                );
            else if (entry.Value is not YamlNode.Scalar { IsNull: false } value)
                problems.AddError(
                    entry.Value.Position,
                    "bad_type",
                    $"{entry.Key} must be a single value, but it is {entry.Value.KindName}."
                );
            else
                values[entry.Key] = value.Text;
        }
    }

    private static string SuggestKey(string key, IReadOnlyCollection<string> names) =>
        SpellingAdvisor.FindNearest(key, names) is { } suggestion
            ? $"Did you mean {suggestion}?"
            : $"Settings: {string.Join(", ", names)}.";
}
