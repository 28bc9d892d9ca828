using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Deployments;

/// <summary>The state of a deployment.</summary>
[JsonConverter(typeof(TolerantEnumConverter<DeploymentState>))]
public enum DeploymentState
{
    Unrecognized = -1,
    Running,
    Succeeded,
    Failed,

    /// <summary>A later deployment of the stack replaced this one before it finished.</summary>
    Superseded,
}
