using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Deployments;

/// <summary>The operation that started a deployment.</summary>
[JsonConverter(typeof(TolerantEnumConverter<DeploymentTrigger>))]
public enum DeploymentTrigger
{
    Unrecognized = -1,
    Deploy,
    Scale,
    Update,
    Restart,
    Stop,
    Start,
    Remove,

    /// <summary>An earlier version of the stack, or of one service, is deployed again.</summary>
    Rollback,
}
