using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Tasks;

/// <summary>The state that the manager wants a task to reach. Like observed states, it only moves forward.</summary>
[JsonConverter(typeof(TolerantEnumConverter<DesiredTaskState>))]
public enum DesiredTaskState
{
    Unrecognized = -1,
    Ready,
    Running,
    Shutdown,

    /// <summary>Stopped, and its container removed.</summary>
    Remove,
}
