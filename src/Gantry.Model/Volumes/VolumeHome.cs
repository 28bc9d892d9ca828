using System.Text.Json.Serialization;
using Gantry.Model.Ids;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The node that holds the current data of a local volume.</summary>
/// <param name="Generation">The number that the node keeps with this copy. Every change of the home takes a higher one.</param>
public sealed record VolumeHome(NodeId Node, long Generation, VolumeHomeState State)
{
    /// <summary>
    /// The slots that use this copy, for example <c>shop_db.2</c>. They stay with it if the volume has copies of its own on
    /// other nodes. A service whose replicas share one copy is listed with slot 1.
    /// </summary>
    public IReadOnlyList<string> Slots { get; init => field = value ?? []; } = [];
}

[JsonConverter(typeof(TolerantEnumConverter<VolumeHomeState>))]
public enum VolumeHomeState
{
    Unrecognized = -1,

    /// <summary>The volume has no data yet: the node creates it.</summary>
    New,

    /// <summary>The node has a copy that was chosen as the current one, and must give it the generation.</summary>
    Chosen,

    /// <summary>The node has reported its copy with the generation. It accepts no other from then on.</summary>
    Confirmed,
}
