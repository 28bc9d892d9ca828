using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Nodes;

/// <summary>The state of a node as the manager observes it.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeState>))]
public enum NodeState
{
    Unrecognized = -1,

    /// <summary>Registered, but has not connected yet.</summary>
    Unknown,
    Ready,

    /// <summary>Its worker is connected, but its engine does not respond.</summary>
    EngineDown,

    /// <summary>Without heartbeats for so long that its tasks are replaced elsewhere.</summary>
    Down,

    /// <summary>
    /// Missed its last heartbeats, or its worker was stopped. Its tasks stay, and get new traffic only if no other
    /// replica can take it.
    /// </summary>
    Suspected,

    /// <summary>Its worker supports no protocol version that this manager knows. Its tasks keep running.</summary>
    Incompatible,
}
