using System.Collections.ObjectModel;
using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>A volume of the cluster. Data outlives services: only <c>stack rm --volumes</c> removes it.</summary>
/// <param name="Nodes">The nodes that may have it, with current or stale data. It is removed from these.</param>
public sealed record Volume(string? Stack, VolumeSpec Spec, IReadOnlyList<NodeId> Nodes)
{
    /// <summary>Being removed from its nodes; then the record is deleted.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>
    /// For a local volume, the node with its current data; several if each node has a volume of its own. Empty until a
    /// task needs it, and while a user has to choose between copies.
    /// </summary>
    public IReadOnlyList<VolumeHome> Homes { get; init => field = value ?? []; } = [];

    /// <summary>Nodes whose copy is outdated. No task uses it.</summary>
    public IReadOnlyList<NodeId> StaleNodes { get; init => field = value ?? []; } = [];

    /// <summary>The highest <see cref="VolumeHome.Generation"/> so far.</summary>
    public long Generation { get; init; }

    /// <summary>The move that is under way, or the last one. Null: it was never moved.</summary>
    public VolumeMove? Move { get; init; }

    public string Name => Spec.Name;

    /// <returns>Null if the node is no home of the volume.</returns>
    public VolumeHome? FindHome(NodeId? node) => Homes.FirstOrDefault(home => home.Node == node);

    /// <summary>Returns the volume with the node as a home of a new generation.</summary>
    public Volume AddHome(NodeId node, VolumeHomeState state, IReadOnlyList<string> slots) => this with
    {
        Homes = [.. Homes.Where(home => home.Node != node), new VolumeHome(node, Generation + 1, state) { Slots = slots }],
        StaleNodes = [.. StaleNodes.Where(stale => stale != node)],
        Nodes = [.. Nodes.Union([node]).Order()],
        Generation = Generation + 1,
    };

    /// <summary>Returns the volume with this in place of the home on the same node.</summary>
    public Volume UpdateHome(VolumeHome home) => this with { Homes = [.. Homes.Select(other => other.Node == home.Node ? home : other)] };

    /// <summary>Returns the volume as a worker is told of it.</summary>
    public VolumeSpec GetSpecFor(NodeId node) => Spec with { Stack = Stack, Home = FindHome(node), StaleUpTo = StaleNodes.Contains(node) ? Generation : null };

    /// <summary>Returns the volume with the node's copy as a stale one.</summary>
    public Volume MarkStale(NodeId node) => this with
    {
        Homes = [.. Homes.Where(home => home.Node != node)],
        StaleNodes = [.. StaleNodes.Union([node]).Order()],
        Nodes = [.. Nodes.Union([node]).Order()],
    };

    /// <summary>Returns the volume without any copy on the node.</summary>
    public Volume RemoveNode(NodeId node) => this with
    {
        Homes = [.. Homes.Where(home => home.Node != node)],
        StaleNodes = [.. StaleNodes.Where(stale => stale != node)],
        Nodes = [.. Nodes.Where(other => other != node)],
    };
}

/// <summary>A volume declared by a stack.</summary>
/// <param name="Name">Full name on the engine, for example <c>shop_data</c>, or a <see cref="VolumeNameTemplate"/>.</param>
/// <param name="External">Must exist already; Gantry never creates or removes it.</param>
public sealed record VolumeSpec(string Name, bool External = false)
{
    /// <summary>Between manager and worker: the stack for which it is or was created. Null in files, and if that is not known.</summary>
    public string? Stack { get; init; }

    /// <summary>From manager to worker: the node holds the current data. Otherwise null.</summary>
    public VolumeHome? Home { get; init; }

    /// <summary>From manager to worker: the node's copy is stale, unless it has a higher generation than this. Otherwise null.</summary>
    public long? StaleUpTo { get; init; }

    /// <summary>
    /// Whether its data is tied to one node. False for volumes that every node can access (nfs, cifs, other drivers) and
    /// for those that store nothing (tmpfs).
    /// </summary>
    public bool IsLocal => Driver == "local" && Options.GetValueOrDefault("type") is not ("nfs" or "nfs4" or "cifs" or "smb3" or "tmpfs");

    public string Driver { get; init => field = value ?? "local"; } = "local";

    public IReadOnlyDictionary<string, string> Options { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;

    public IReadOnlyDictionary<string, string> Labels { get; init => field = value ?? ReadOnlyDictionary<string, string>.Empty; } = ReadOnlyDictionary<string, string>.Empty;
}

/// <summary>What a volume takes on a node, and whether it is used there.</summary>
/// <param name="Bytes">Size of its files; -1 if it was not measured, or cannot be, as for some drivers.</param>
/// <param name="Containers">How many containers mount it, including stopped ones.</param>
public sealed record VolumeDiskUsage(string Name, long Bytes, int Containers)
{
    /// <summary>The node's name; set by the manager.</summary>
    public string? Node { get; init; }

    /// <summary>When one of its files was last modified; null if that was not measured.</summary>
    public DateTimeOffset? ModifiedAt { get; init; }
}
