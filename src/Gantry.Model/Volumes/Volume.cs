using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>A volume of the cluster. Data outlives services: only <c>stack rm --volumes</c> removes it.</summary>
/// <param name="Nodes">The nodes that may have it, with current or stale data. It is removed from these.</param>
public sealed record Volume(string? Stack, VolumeSpec Spec, IReadOnlyList<NodeId> Nodes)
{
    /// <summary>Being removed from its nodes; then the record is deleted.</summary>
    public bool IsRemoved { get; init; }

    /// <summary>It was created on its own. Stacks use it as an external volume, and only a user removes it.</summary>
    public bool IsStandalone { get; init; }

    /// <summary>
    /// For a local volume, the node with its current data; several if each node has a volume of its own. Empty until a
    /// task needs it, and while a user has to choose between copies.
    /// </summary>
    public IReadOnlyList<VolumeHome> Homes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Nodes whose copy is outdated. No task uses it.</summary>
    public IReadOnlyList<NodeId> StaleNodes
    {
        get;
        init => field = value ?? [];
    } = [];

    /// <summary>Those of the <see cref="StaleNodes"/> that may have gone on writing. Null: none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<AbandonedHome>? AbandonedHomes { get; init; }

    /// <summary>The highest <see cref="VolumeHome.Generation"/> so far.</summary>
    public long Generation { get; init; }

    /// <summary>The move that is under way, or the last one. Null: it was never moved.</summary>
    public VolumeMove? Move { get; init; }

    /// <summary>Null if it has none.</summary>
    public VolumeStandby? Standby { get; init; }

    /// <summary>The last restore of its present data; null if there was none.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public VolumeRestore? Restore { get; init; }

    /// <summary>Since when a user has had to decide about its data; null if nobody has to.</summary>
    public DateTimeOffset? InDoubtSince { get; init; }

    /// <summary>The hostname of the only replica that has written to it, unless its file set one. Null if that is unknown.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Hostname { get; init; }

    public string Name => Spec.Name;

    /// <returns>Null if the node is no home of the volume.</returns>
    public VolumeHome? FindHome(NodeId? node) => Homes.FirstOrDefault(home => home.Node == node);

    /// <summary>Returns the volume with the node as a home of a new generation.</summary>
    /// <param name="lineage">The one that the node's copy continues; null begins another.</param>
    public Volume AddHome(NodeId node, VolumeHomeState state, IReadOnlyList<string> slots, string? lineage = null) =>
        this with
        {
            Homes =
            [
                .. Homes.Where(home => home.Node != node),
                new VolumeHome(node, Generation + 1, state) { Slots = slots, Lineage = lineage },
            ],
            StaleNodes = [.. StaleNodes.Where(stale => stale != node)],
            AbandonedHomes = GetOtherAbandonedHomes(node),
            Nodes = [.. Nodes.Union([node]).Order()],
            Generation = Generation + 1,
            Standby = Standby?.Node == node ? null : Standby,
        };

    /// <summary>Returns the volume with this in place of the home on the same node.</summary>
    public Volume UpdateHome(VolumeHome home) =>
        this with
        {
            Homes = [.. Homes.Select(other => other.Node == home.Node ? home : other)],
        };

    /// <summary>Returns the volume spec that is sent to a worker.</summary>
    public VolumeSpec GetNodeSpec(NodeId node) =>
        Spec with
        {
            Stack = Stack,
            Home = FindHome(node),
            StaleUpTo = StaleNodes.Contains(node) ? Generation : null,
        };

    /// <summary>Returns the volume with the node's copy as a stale one.</summary>
    public Volume MarkStale(NodeId node) =>
        this with
        {
            Homes = [.. Homes.Where(home => home.Node != node)],
            StaleNodes = [.. StaleNodes.Union([node]).Order()],
            Nodes = [.. Nodes.Union([node]).Order()],
        };

    /// <summary>Returns the volume without any copy on the node.</summary>
    public Volume RemoveNode(NodeId node) =>
        this with
        {
            Homes = [.. Homes.Where(home => home.Node != node)],
            StaleNodes = [.. StaleNodes.Where(stale => stale != node)],
            AbandonedHomes = GetOtherAbandonedHomes(node),
            Nodes = [.. Nodes.Where(other => other != node)],
        };

    private List<AbandonedHome>? GetOtherAbandonedHomes(NodeId node) =>
        AbandonedHomes?.Where(home => home.Node != node).ToList() is [_, ..] others ? others : null;
}
