using Gantry.Model.Ids;

namespace Gantry.Model.Nodes;

/// <summary>What a node runs, whatever it was assigned. A restored manager compares it with its backup.</summary>
/// <param name="Containers">The cluster's running and paused containers, by name.</param>
/// <param name="Peers">The nodes of the cluster, as its last manager listed them.</param>
public sealed record NodeInventory(IReadOnlyList<InventoryContainer> Containers, IReadOnlyList<InventoryPeer> Peers)
{
    public bool Contains(TaskId task) => Containers.Any(container => container.TaskId == task);
}

/// <summary>A container in a <see cref="NodeInventory"/>.</summary>
public sealed record InventoryContainer(TaskId TaskId, string Name)
{
    /// <summary>The full name of its service. Null, like the other members, for an init container and from an earlier version.</summary>
    public string? Service { get; init; }

    /// <summary>The reference by which it was created.</summary>
    public string? Image { get; init; }

    public string? ImageId { get; init; }

    /// <summary>The names of its volumes, and the paths of its host folders.</summary>
    public IReadOnlyList<string>? Storage { get; init; }
}

/// <summary>A node in a <see cref="NodeInventory"/>.</summary>
public sealed record InventoryPeer(NodeId Id, string Name, string Address);
