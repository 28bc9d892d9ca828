using Gantry.Compose.Values;
using Gantry.Model.Services;

namespace Gantry.Compose.Mapping;

/// <summary>
/// <c>links</c> and <c>volumes_from</c>: references to another service by name. The service starts after the other one.
/// </summary>
internal static class ServiceLinkMapper
{
    private const string ContainerPrefix = "container:";

    /// <summary>Parses <c>SERVICE[:ALIAS]</c>.</summary>
    public static void Read(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            if (item.ReadOptionalString() is not { } text)
                continue;
            var parts = text.Split(':');
            if (parts.Length > 2 || parts.Any(p => p.Length == 0))
                item.ReportError(
                    "bad_link",
                    $"{item.Path} {item.Shown} is not a valid link.",
                    "Use SERVICE or SERVICE:ALIAS."
                );
            else
                service.Links.Add((new ServiceLink(parts[0], parts[^1]), item.Position));
        }
    }

    /// <summary>Parses <c>SERVICE[:ro|rw]</c>.</summary>
    public static void ReadVolumesFrom(ServiceDeclaration service, YamlValue value)
    {
        foreach (var item in value.ReadItems())
        {
            if (item.ReadOptionalString() is not { } text)
                continue;
            var parts = text.Split(':');
            if (text.StartsWith(ContainerPrefix, StringComparison.Ordinal))
                item.ReportError(
                    "unsupported_value",
                    $"{item.Path} is {item.Shown}, a container that Gantry does not manage and that may run on another node.",
                    "Mount the same external volume in both containers instead."
                );
            else if (parts is not ([_] or [_, "ro" or "rw"]))
                item.ReportError(
                    "bad_volume",
                    $"{item.Path} {item.Shown} is not a valid service to mount volumes from.",
                    "Use SERVICE or SERVICE:ro."
                );
            else
                service.VolumesFrom.Add((parts[0], parts is [_, "ro"], item.Position));
        }
    }

    /// <summary>
    /// Adds a dependency on each service that this one refers to, unless <c>depends_on</c> already has it. source:
    /// compose-go loader/normalize.go
    /// </summary>
    public static void AddDependencies(ServiceDeclaration service)
    {
        var names = service.DependsOn.Select(d => d.Dependency.Service).ToHashSet(StringComparer.Ordinal);
        foreach (var (name, position) in service.Links.Select(l => (l.Link.Service, l.At)).Concat(service.SharesWith))
        {
            if (names.Add(name))
                service.DependsOn.Add((new Dependency(name) { Restart = true }, position));
        }

        foreach (var (name, _, position) in service.VolumesFrom)
        {
            if (names.Add(name))
                service.DependsOn.Add((new Dependency(name), position));
        }
    }
}
