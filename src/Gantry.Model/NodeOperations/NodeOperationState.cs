using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.NodeOperations;

/// <summary>The progress of a <see cref="NodeOperation"/>.</summary>
[JsonConverter(typeof(TolerantEnumConverter<NodeOperationState>))]
public enum NodeOperationState
{
    Unrecognized = -1,

    /// <summary>Waits for its node, for other operations, or for its next attempt.</summary>
    Pending,
    Running,
    Succeeded,
    Failed,
    Cancelled,
}
