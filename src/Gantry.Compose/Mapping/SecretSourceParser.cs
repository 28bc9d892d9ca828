using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Parses the source of a secret's or config's value.</summary>
internal static class SecretSourceParser
{
    /// <summary>Checks that there is exactly one source.</summary>
    public static void Check(YamlValue thing, IReadOnlyList<string> sources)
    {
        // A value that is neither a mapping nor null was already reported.
        if (thing.Node is not YamlNode.Mapping && !thing.Node.IsNull)
            return;
        var given = sources.Where(s => (thing.Node as YamlNode.Mapping)?[s] is { IsNull: false }).ToList();
        if (given.Count == 0)
            thing.ReportError("no_source", $"{thing.Path} has no source for its value.", $"Add one of {string.Join(", ", sources)}, or `external: true`.");
        else if (given.Count > 1)
            thing.ReportError("conflict", $"{thing.Path} has {string.Join(" and ", given)}, but can only have one source.", "Keep one of them.");
    }
}
