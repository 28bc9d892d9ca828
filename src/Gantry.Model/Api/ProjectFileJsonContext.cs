using System.Text.Json.Serialization;
using Gantry.Model.ProjectFiles;

namespace Gantry.Model.Api;

/// <summary>The JSON types of project files, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StoredProjectTree))]
[JsonSerializable(typeof(ChunkUploadRequest))]
[JsonSerializable(typeof(ChunkUploadResponse))]
public sealed partial class ProjectFileJsonContext : JsonSerializerContext;
