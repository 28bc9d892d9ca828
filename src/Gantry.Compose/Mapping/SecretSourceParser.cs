using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Parses the source of a secret's or config's value.</summary>
internal static class SecretSourceParser
{
    /// <summary>Checks that there is exactly one source.</summary>
    /// <param name="alternative">Is appended to the hint for a missing source.</param>
    public static void Check(YamlValue resource, IReadOnlyList<string> sources, string alternative = "")
    {
        // A value that is neither a mapping nor null was already reported.
        if (resource.Node is not YamlNode.Mapping && !resource.Node.IsNull)
            return;
        var specified = sources.Where(s => (resource.Node as YamlNode.Mapping)?[s] is { IsNull: false }).ToList();
        if (specified.Count == 0)
            resource.ReportError(
                "no_source",
                $"{resource.Path} has no source for its value.",
                $"Add one of {string.Join(", ", sources)}, or `external: true`.{alternative}"
            );
        else if (specified.Count > 1)
            resource.ReportError(
                "conflict",
                $"{resource.Path} has {string.Join(" and ", specified)}, but can only have one source.",
                "Keep one of them."
            );
    }
}
