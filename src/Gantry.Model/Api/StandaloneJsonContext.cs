using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>The JSON types of objects without a compose file, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(CreateNetworkRequest))]
[JsonSerializable(typeof(CreateVolumeRequest))]
[JsonSerializable(typeof(IngressRouteRequest))]
[JsonSerializable(typeof(IReadOnlyList<LocalTaskItem>))]
[JsonSerializable(typeof(LocalNodeStats))]
[JsonSerializable(typeof(RunTaskRequest))]
public sealed partial class StandaloneJsonContext : JsonSerializerContext;
