using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

/// <summary>How a probe checks a container.</summary>
[JsonConverter(typeof(TolerantEnumConverter<HealthProbeType>))]
public enum HealthProbeType
{
    Unrecognized = -1,
    Http,
    Tcp,
    Command,
}
