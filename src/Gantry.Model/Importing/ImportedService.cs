using System.Collections.ObjectModel;
using System.Text.Json.Serialization;

namespace Gantry.Model.Importing;

/// <summary>What it takes to stop a service of Swarm or Compose, and to start it again as it was.</summary>
/// <param name="Name">The full name, for messages.</param>
/// <param name="Ids">The ID of the Swarm service, or those of the running Compose containers.</param>
/// <param name="Order">Services stop from the highest order to the lowest, and start the other way round.</param>
public sealed record ImportedService(string Name, IReadOnlyList<string> Ids, int Order)
{
    /// <summary>Lists the constraints that an undo has added to a Swarm service, so that the next import leaves them out.</summary>
    public const string AddedConstraintsLabel = "dev.gantry.added-constraints";

    /// <summary>Swarm: null for a global service.</summary>
    public int? Replicas { get; init; }

    /// <summary>The engine's JSON of the published ports (Swarm) or of the restart policy (Compose).</summary>
    public string? Settings { get; init; }

    /// <summary>Compose: the IDs of stopped containers. They must not start with the engine either.</summary>
    public IReadOnlyList<string> StoppedIds
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Swarm: constraints that keep it with its data after an undo.</summary>
    public IReadOnlyList<string> Constraints
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Swarm: the volumes that replace its unnamed ones after an undo, by path.</summary>
    public IReadOnlyDictionary<string, string> Mounts
    {
        get;
        init => field = value ?? ReadOnlyDictionary<string, string>.Empty;
    } = ReadOnlyDictionary<string, string>.Empty;

    /// <summary>Swarm: where it has data.</summary>
    public IReadOnlyList<DataContainer> DataContainers
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Whether it has data on several nodes, and one container on each. A node then identifies a replica's data.</summary>
    [JsonIgnore]
    public bool HasDataPerNode => DataContainers.Count > 1 && CountDataNodes() == DataContainers.Count;

    /// <returns>Null if each replica finds its data again after an undo.</returns>
    public string? GetUndoWarning() =>
        CountDataNodes() > 1 && !HasDataPerNode
            ? $"{Name}: After an undo, Swarm may start a replica on another of its nodes, with other data or none. All volumes are kept."
            : null;

    private int CountDataNodes() => DataContainers.DistinctBy(container => container.NodeId).Count();
}
