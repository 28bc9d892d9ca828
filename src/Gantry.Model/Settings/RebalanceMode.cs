using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Settings;

/// <summary>Whether running tasks are moved to better nodes automatically or on request.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RebalanceMode>))]
public enum RebalanceMode
{
    Unrecognized = -1,

    /// <summary>Only on request, with <c>gantry rebalance</c>.</summary>
    Manual,

    /// <summary>Automatically by the manager, a few tasks at a time, while nothing else is in progress.</summary>
    Auto,
}
