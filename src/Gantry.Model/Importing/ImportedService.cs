using System.Collections.ObjectModel;

namespace Gantry.Model.Importing;

/// <summary>What it takes to stop a service of Swarm or Compose, and to start it again as it was.</summary>
/// <param name="Name">The full name, for messages.</param>
/// <param name="Ids">The ID of the Swarm service, or those of the running Compose containers.</param>
/// <param name="Order">Services stop from the highest order to the lowest, and start the other way round.</param>
public sealed record ImportedService(string Name, IReadOnlyList<string> Ids, int Order)
{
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
}
