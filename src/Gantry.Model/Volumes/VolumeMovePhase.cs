using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Volumes;

/// <summary>The phase of a volume move.</summary>
[JsonConverter(typeof(TolerantEnumConverter<VolumeMovePhase>))]
public enum VolumeMovePhase
{
    Unrecognized = -1,
    Queued,

    /// <summary>The data is copied while the services run.</summary>
    Copying,

    /// <summary>The tasks that use the volume are stopping.</summary>
    Stopping,

    /// <summary>The blocks that changed are copied, and the copy is verified.</summary>
    Finishing,

    /// <summary>The target is the home.</summary>
    Succeeded,

    /// <summary>The home has not changed.</summary>
    Failed,
}
