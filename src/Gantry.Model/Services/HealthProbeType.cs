using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Services;

[JsonConverter(typeof(TolerantEnumConverter<HealthProbeType>))]
public enum HealthProbeType
{
    Unrecognized = -1,
    Http,
    Tcp,
    Command,
}
