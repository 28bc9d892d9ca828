using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Jobs;

/// <summary>The state of a job run.</summary>
[JsonConverter(typeof(TolerantEnumConverter<JobRunState>))]
public enum JobRunState
{
    Unrecognized = -1,

    /// <summary>Waits for an earlier run, or for a service that it depends on.</summary>
    Queued,
    Running,
    Succeeded,

    /// <summary>A task failed more often than allowed, or the deadline has passed.</summary>
    Failed,
    Cancelled,

    /// <summary>It was due, but never started.</summary>
    Skipped,
}
