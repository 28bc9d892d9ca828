using System.Text.Json.Serialization;

namespace Gantry.Backup.Archive;

/// <summary>The JSON types in a <see cref="ClusterArchive"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BackupManifest))]
[JsonSerializable(typeof(BackupContent))]
internal sealed partial class ArchiveJsonContext : JsonSerializerContext;
