using Gantry.Model.Stacks;

namespace Gantry.Compose.Reading;

/// <summary>Reads the YAML documents of a compose file.</summary>
internal static class ComposeDocumentReader
{
    /// <summary>
    /// Returns the non-empty documents in order; null, with a problem, if one of them is not valid YAML or not a
    /// mapping.
    /// </summary>
    /// <param name="yamlCache">Cache of parsed files.</param>
    public static IReadOnlyList<YamlNode.Mapping>? Read(
        BundleFile file,
        ComposeProblemCollector problems,
        ParsedYamlCache? yamlCache = null
    )
    {
        if ((yamlCache ?? new ParsedYamlCache()).Read(file, problems) is not { } read)
            return null;
        var others = read.Where(d => d is not YamlNode.Mapping && !d.IsNull).ToList();
        foreach (var other in others)
            problems.AddError(
                other.Position,
                "wrong_type",
                $"A compose file must be a mapping, but this one is {other.KindName}.",
                "It must start with `services:`."
            );
        return others.Count == 0 ? [.. read.OfType<YamlNode.Mapping>()] : null;
    }
}
