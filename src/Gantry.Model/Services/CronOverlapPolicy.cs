using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>What happens when a run is due while an earlier one has not finished.</summary>
[JsonConverter(typeof(TolerantEnumConverter<CronOverlapPolicy>))]
public enum CronOverlapPolicy
{
    Unrecognized = -1,

    /// <summary>Both run.</summary>
    Allow,

    /// <summary>The new one is skipped.</summary>
    Forbid,

    /// <summary>The earlier one is cancelled, and the new one starts once its tasks have stopped.</summary>
    Replace,
}
