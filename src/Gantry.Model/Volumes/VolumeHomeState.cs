using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The state of a volume's data on its home node.</summary>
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
