using System.Text.Json;
using System.Text.Json.Serialization;

namespace Gantry.Wire.Images;

/// <summary>The JSON documents in images and in their archives.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ManifestDocument))]
[JsonSerializable(typeof(ImageConfigDocument))]
[JsonSerializable(typeof(ArchivedImage[]))]
internal sealed partial class OciJsonContext : JsonSerializerContext;

/// <summary>The parts of an image's configuration that identify it.</summary>
internal sealed record ImageConfigDocument(
    ImageRootFileSystem Rootfs,
    string? Os = null,
    string? Architecture = null,
    JsonElement Config = default
);

/// <param name="DiffIds">Digests of the uncompressed layers, base first.</param>
internal sealed record ImageRootFileSystem(
    [property: JsonPropertyName("diff_ids")] IReadOnlyList<string>? DiffIds = null
);

/// <summary>An entry of <c>manifest.json</c> in an archive of <c>docker save</c>. Its values are paths in the archive.</summary>
internal sealed record ArchivedImage(
    [property: JsonPropertyName("Config")] string Config,
    [property: JsonPropertyName("Layers")] IReadOnlyList<string>? Layers
);
