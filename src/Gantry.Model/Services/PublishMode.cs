using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>Whether a port is published for the whole service or by each task on its node.</summary>
[JsonConverter(typeof(TolerantEnumConverter<PublishMode>))]
public enum PublishMode
{
    Unrecognized = -1,

    /// <summary>
    /// Published for the service: any ready task may receive the traffic, through the worker's packet filter.
    /// </summary>
    Ingress,

    /// <summary>Published for a single task: an engine port binding.</summary>
    Host,
}
