using System.Text.Json.Serialization;

namespace Gantry.Store.Etcd;

/// <summary>The JSON types that only the etcd backend stores.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ElectedLeader))]
[JsonSerializable(typeof(EtcdHead))]
[JsonSerializable(typeof(EtcdStoreMarker))]
internal sealed partial class EtcdJsonContext : JsonSerializerContext;
