using System.Text.Json.Serialization;
using Gantry.Model.Upgrades;

namespace Gantry.Model.Api;

/// <summary>The JSON types of upgrades, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ClusterUpgrade))]
[JsonSerializable(typeof(StartUpgradeRequest))]
[JsonSerializable(typeof(UpgradeStatus))]
public sealed partial class UpgradeJsonContext : JsonSerializerContext;
