using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>Whether an update stops the old task before or after it starts the new one.</summary>
[JsonConverter(typeof(TolerantEnumConverter<UpdateOrder>))]
public enum UpdateOrder
{
    Unrecognized = -1,

    /// <summary>The old task of a slot is stopped before the new one starts.</summary>
    StopFirst,

    /// <summary>The old task is stopped once the new one is in service.</summary>
    StartFirst,
}
