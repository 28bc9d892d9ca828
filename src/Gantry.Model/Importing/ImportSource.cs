using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Importing;

/// <summary>What runs the services that are imported.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ImportSource>))]
public enum ImportSource
{
    Swarm,
    Compose,
}
