using System.Text.Json.Serialization;

namespace Gantry.Cli.Commands.Delivery.Bundles;

/// <summary>JSON serialization for the index of a bundle.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BundleIndex))]
internal sealed partial class BundleJsonContext : JsonSerializerContext;
