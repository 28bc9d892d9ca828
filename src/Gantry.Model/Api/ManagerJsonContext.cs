using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>The JSON types of the API for managers, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ManagerSelection))]
public sealed partial class ManagerJsonContext : JsonSerializerContext;
