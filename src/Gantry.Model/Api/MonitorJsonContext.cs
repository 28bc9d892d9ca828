using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>The JSON types of monitoring, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(MonitorStatus))]
[JsonSerializable(typeof(IReadOnlyList<PrometheusTargetGroup>))]
public sealed partial class MonitorJsonContext : JsonSerializerContext;
