using Gantry.Compose.Values;
using Gantry.Model.Services;
using Gantry.Model.Stacks;

namespace Gantry.Compose.Mapping;

/// <summary>Maps the top-level <c>x-gantry</c>.</summary>
internal static class StackExtensionMapper
{
    public static readonly ComposeKeyTable<TopLevelSections> Table = new(
        "x-gantry",
        new Dictionary<string, Action<TopLevelSections, YamlValue>>
        {
            ["keep_encrypted"] = static (d, v) =>
                d.EncryptedPaths = [.. v.ReadItems().Select(item => item.ReadNonEmptyString()).OfType<string>()],
            ["files"] = static (d, v) => d.Files = v,
            ["node"] = static (d, v) => d.Node = v.ReadNonEmptyString(),
        }
    );

    /// <summary>Puts the service where programs that ask the Docker socket find it, under the label that they look for.</summary>
    public static ServiceSpec KeepOnNode(ServiceSpec service, string node)
    {
        var labels = new SortedDictionary<string, string>(
            service.Container.Labels.ToDictionary(),
            StringComparer.Ordinal
        );
        labels.TryAdd(StackSpec.ComposeServiceLabel, service.Name);
        service = service with { Container = service.Container with { Labels = labels } };

        // A sidecar follows its host.
        return service.Container.SidecarOf is not null
            ? service
            : service with
            {
                Placement = service.Placement with
                {
                    Constraints = [.. service.Placement.Constraints.Union([$"node.name=={node}"])],
                },
            };
    }
}
