using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Jobs;

/// <summary>What started a run.</summary>
[JsonConverter(typeof(TolerantEnumConverter<JobTrigger>))]
public enum JobTrigger
{
    Unrecognized = -1,
    Deploy,
    Cron,
    Manual,

    /// <summary>A rollback restored the job. Such a run is skipped, and counts as done.</summary>
    Rollback,
}
