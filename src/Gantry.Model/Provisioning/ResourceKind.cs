using System.Text.Json.Serialization;
using Gantry.Model.Json;

namespace Gantry.Model.Provisioning;

/// <summary>What Gantry can provision on its nodes.</summary>
[JsonConverter(typeof(TolerantEnumConverter<ResourceKind>))]
public enum ResourceKind
{
    Volume,
    S3,
    Swarm,
    K3s,
}
