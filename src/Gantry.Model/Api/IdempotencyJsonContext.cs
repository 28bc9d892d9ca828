using System.Text.Json.Serialization;

namespace Gantry.Model.Api;

/// <summary>The JSON types of stored idempotency keys.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(IdempotencyRecord))]
[JsonSerializable(typeof(SavedResponse))]
public sealed partial class IdempotencyJsonContext : JsonSerializerContext;
