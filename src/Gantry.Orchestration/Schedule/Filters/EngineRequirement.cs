using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Orchestration.Schedule.Filters;

/// <summary>A setting of a container that older Docker Engines lack.</summary>
/// <param name="Key">The setting, for display.</param>
/// <param name="Since">The first version of the API that supports it.</param>
/// <param name="Engine">The first engine with that version.</param>
internal sealed record EngineRequirement(
    string Key,
    VersionNumber Since,
    string Engine,
    Func<ContainerSpec, bool> IsAsked
)
{
    private static readonly EngineRequirement[] All =
    [
        new("annotations", VersionNumber.Create(1, 43), "24.0", c => c.Annotations.Count > 0),
        new("volumes.bind.recursive with create_host_path", VersionNumber.Create(1, 42), "23.0", c =>
            c.Mounts.Any(m => m is { Recursive: not null, CreateHostPath: true })
        ),
        new("volumes.bind.recursive", VersionNumber.Create(1, 44), "25.0", c =>
            c.Mounts.Any(m => m.Recursive is "writable" or "readonly")
        ),
        new("volumes.volume.subpath", VersionNumber.Create(1, 45), "26.0", c =>
            c.Mounts.Any(m => m is { Type: MountType.Volume, Subpath: not null, ProjectPath: null })
        ),
        new(
            "a relative mount of a path inside a folder that is, or was, mounted as writable",
            VersionNumber.Create(1, 45),
            "26.0",
            c => c.Mounts.Any(m => m is { Subpath: not null, ProjectPath: not null })
        ),
        new("a mount of type image", VersionNumber.Create(1, 48), "28.0", c =>
            c.Mounts.Any(m => m.Type is MountType.Image)
        ),
        new("networks.interface_name", VersionNumber.Create(1, 48), "28.0", c =>
            c.Networks.Any(n => n.InterfaceName is not null)
        ),
        new("networks.gw_priority", VersionNumber.Create(1, 48), "28.0", c =>
            c.Networks.Any(n => n.GatewayPriority is not null)
        ),
        new("mac_address on a network other than the first", VersionNumber.Create(1, 44), "25.0", c =>
            c.Networks.Skip(1).Any(n => n.MacAddress is not null)
        ),
    ];

    public static IEnumerable<EngineRequirement> FindAll(ContainerSpec container) =>
        All.Where(requirement => requirement.IsAsked(container));

    /// <summary>An engine of unknown version passes: its worker refuses what it cannot do.</summary>
    public bool IsMetBy(Node node) => !(VersionNumber.TryParse(node.Facts.EngineApiVersion)?.CompareTo(Since) < 0);
}
