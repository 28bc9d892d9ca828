using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Importing;

/// <summary>
/// Stacks that are taken over together, because they share a network or a volume. The record has all that an undo needs.
/// It is stored before the first old service stops, and is deleted by the undo.
/// </summary>
/// <param name="NodeId">The Swarm manager, or the machine that runs the Compose projects.</param>
/// <param name="Stacks">Sorted. The first one names the import.</param>
/// <param name="Nodes">The nodes on which the old services had containers.</param>
/// <param name="Volumes">Includes the targets of <paramref name="UnnamedVolumes"/>.</param>
public sealed record StackImport(
    ImportSource Source,
    NodeId NodeId,
    IReadOnlyList<string> Stacks,
    IReadOnlyList<ImportedService> Services,
    IReadOnlyList<NodeId> Nodes,
    IReadOnlyList<ImportedVolume> Volumes,
    IReadOnlyList<UnnamedVolume> UnnamedVolumes
)
{
    /// <summary>The hostnames that the engine gave the containers with data, by <c>STACK_SERVICE.SLOT</c>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? Hostnames { get; init; }

    /// <summary>Of the operations that have imported it.</summary>
    public int Batch { get; init; }

    /// <summary>The old services have stopped, and the files of their unnamed volumes are moved.</summary>
    public bool IsMoved { get; init; }

    /// <summary>Set before the first old service is started again. From then on, its volumes must not be moved.</summary>
    public bool IsHandedBack { get; init; }

    [JsonIgnore]
    public string Subject => $"import/{Stacks[0]}";

    /// <summary>Returns the services in stages. Clients stop before the databases that they write to.</summary>
    public List<List<ImportedService>> GetStopOrder() =>
        [
            .. Services
                .GroupBy(service => service.Order)
                .OrderByDescending(stage => stage.Key)
                .Select(stage => stage.ToList()),
        ];

    /// <summary>Returns the part of a Swarm import that consists of these services.</summary>
    public StackImport RestrictTo(IReadOnlyList<ImportedService> services) =>
        this with
        {
            Services = services,
            UnnamedVolumes =
            [
                .. UnnamedVolumes.Where(volume =>
                    services.Any(service => service.DataContainers.Any(container => container.Id == volume.Container))
                ),
            ],
        };
}
