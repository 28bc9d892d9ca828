using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Deployments;

/// <summary>What a user asks of an update that is in progress.</summary>
[JsonConverter(typeof(TolerantEnumConverter<RolloutAction>))]
public enum RolloutAction
{
    Unrecognized = -1,
    Pause,
    Resume,

    /// <summary>Lets a canary release go on to its next step.</summary>
    Promote,

    /// <summary>Restores the version from before.</summary>
    Abort,
}
