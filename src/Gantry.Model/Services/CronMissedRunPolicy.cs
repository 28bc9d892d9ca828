using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>What happens when no manager was running at the time of a run.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CronMissedRunPolicy>))]
public enum CronMissedRunPolicy
{
    Unrecognized = -1,

    /// <summary>It runs once afterwards, however many runs were missed.</summary>
    Run,
    Skip,
}
