using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>How many tasks a service runs, and whether they run to completion.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ServiceMode>))]
public enum ServiceMode
{
    Unrecognized = -1,

    /// <summary>A fixed number of replicas, each with a slot.</summary>
    Replicated,

    /// <summary>One task on every node that fits.</summary>
    Global,

    /// <summary>A fixed number of tasks that each run to completion once.</summary>
    ReplicatedJob,

    /// <summary>One task on every node that fits, which runs to completion once.</summary>
    GlobalJob,
}
