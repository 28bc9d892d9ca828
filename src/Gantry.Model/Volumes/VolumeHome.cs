using System.Text.Json.Serialization;
using Gantry.Model.Ids;

namespace Gantry.Model.Volumes;

/// <summary>The node that holds the current data of a local volume.</summary>
/// <param name="Generation">
/// The number that the node keeps with this copy. Every change of the home takes a higher one.
/// </param>
public sealed record VolumeHome(NodeId Node, long Generation, VolumeHomeState State)
{
    /// <summary>
    /// The <see cref="VolumeCopy.Lineage"/> that its node has reported. Before that, the one that the node must continue,
    /// or null to begin another.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public string? Lineage { get; init; }

    /// <summary>
    /// The slots that use this copy, for example <c>shop_db.2</c>. They stay with it if the volume has copies of its
    /// own on other nodes. A service whose replicas share one copy is listed with slot 1.
    /// </summary>
    public IReadOnlyList<string> Slots
    {
        get;
        init => field = value ?? [];
    } = [];
}
