using Gantry.Compose.Reading;
using Gantry.Compose.Values;

namespace Gantry.Compose.Mapping;

/// <summary>Maps <c>external</c> and <c>name</c> of networks and volumes.</summary>
internal static class ExternalResourceMapper
{
    public static string? ReadName(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } name)
            return null;
        if (ResourceNameValidator.IsEngineName(name))
            return name;
        if (SwarmTemplateValidator.RejectTemplate(name, value))
            return null;
        value.ReportError(
            "bad_name",
            $"{value.Path} {value.Shown} is not a valid name: use letters, digits and _ . - and start with a letter or digit."
        );
        return null;
    }

    /// <summary>
    /// Reports settings beside <c>external</c>. An external object is created elsewhere, so they have no effect.
    /// </summary>
    /// <param name="isRefused">
    /// As in compose-go: true for volumes, where this is an error; for others the settings are ignored.
    /// </param>
    public static void CheckNothingElse(YamlValue resource, bool isRefused)
    {
        foreach (var (entry, _) in resource.ReadMembers())
        {
            if (
                entry.Key is "external" or "name"
                || entry.Value.IsNull
                || entry.Key.StartsWith("x-", StringComparison.Ordinal)
            )
                continue;
            var (position, hint) = (entry.KeyPosition, $"Remove '{entry.Key}', or remove 'external'.");
            if (isRefused)
                resource.Log.AddError(
                    position,
                    "external_conflict",
                    $"{resource.Path} is external, so {ComposeProblemCollector.Quote(entry.Key)} would have no effect.",
                    hint
                );
            else
                resource.Log.Warn(
                    position,
                    "external_conflict",
                    $"{resource.Path} is external, so {ComposeProblemCollector.Quote(entry.Key)} has no effect.",
                    hint
                );
        }
    }
}
