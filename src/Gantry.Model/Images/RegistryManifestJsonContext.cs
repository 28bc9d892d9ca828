using System.Text.Json.Serialization;

namespace Gantry.Model.Images;

/// <summary>The stored records of the cluster's registry.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase
)]
[JsonSerializable(typeof(RegistryManifest))]
public sealed partial class RegistryManifestJsonContext : JsonSerializerContext;
