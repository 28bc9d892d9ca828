using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Nodes;

/// <summary>Whether a node accepts new tasks and keeps its current ones.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeAvailability>))]
public enum NodeAvailability
{
    Unrecognized = -1,
    Active,

    /// <summary>Keeps its tasks, but gets no new ones.</summary>
    Pause,

    /// <summary>Gets no new tasks, and its tasks are moved to other nodes.</summary>
    Drain,
}
