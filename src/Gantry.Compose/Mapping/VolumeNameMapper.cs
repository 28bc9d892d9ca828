using Gantry.Compose.Reading;
using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Volumes;

namespace Gantry.Compose.Mapping;

/// <summary>
/// Reads the <c>name</c> of a volume, which may contain the templates that stay the same for all tasks of a slot.
/// </summary>
internal static class VolumeNameMapper
{
    /// <returns>Null if the name is missing or invalid; the problem is then logged.</returns>
    public static string? Read(YamlValue value)
    {
        if (value.ReadOptionalString() is not { } name)
            return null;
        var labels = SwarmPlaceholderExpander.FindLabels(name).Distinct().ToDictionary(label => label, _ => "label");
        var sample = VolumeNameTemplate.Expand(Expand(name, "service", labels), slot: 1, node: null);
        return sample != name && ResourceNameValidator.IsEngineName(sample)
            ? name
            : ExternalResourceMapper.ReadName(value);
    }

    /// <summary>
    /// Replaces the templates whose values a service determines. Only <see cref="VolumeNameTemplate.Slot"/> remains.
    /// </summary>
    public static string Expand(string name, ServiceDeclaration service)
    {
        var withLabels = SwarmTemplateValidator.FillLabels(name, service, $"{service.Value.Path}.volumes");
        var expanded = Expand(
            withLabels,
            $"{service.Scope.StackName}_{service.Name}",
            new Dictionary<string, string>()
        );
        var isValid = ResourceNameValidator.IsEngineName(VolumeNameTemplate.Expand(expanded, slot: 1, node: null));
        if (withLabels != name && !isValid && SwarmPlaceholderExpander.FindLabels(expanded).Count == 0)
            service.Value.ReportError(
                "bad_name",
                $"{service.Value.Path}.volumes: the volume name {ComposeProblemCollector.Quote(expanded)} is not valid: use letters, digits and _ . - in the label."
            );
        return expanded;
    }

    /// <summary>Returns a declared volume under each name that it has for some service.</summary>
    public static IEnumerable<VolumeSpec> ExpandAll(VolumeSpec volume, IEnumerable<ServiceDeclaration> services) =>
        volume.Name.Contains("{{", StringComparison.Ordinal)
            ? services.Select(s =>
                volume with
                {
                    Name = Expand(volume.Name, $"{s.Scope.StackName}_{s.Name}", SwarmTemplateValidator.GetLabels(s)),
                }
            )
            : [volume];

    private static string Expand(string name, string service, IReadOnlyDictionary<string, string> labels) =>
        SwarmPlaceholderExpander.Fill(
            SwarmPlaceholderExpander.FillLabels(name, labels),
            new Dictionary<string, string>
            {
                [SwarmPlaceholderExpander.ServiceName] = service,
                [SwarmPlaceholderExpander.TaskSlot] = VolumeNameTemplate.Slot,
            }
        );
}
