using System.Text.Json.Serialization;

namespace Gantry.Cli.Commands.Apps.Projects;

/// <summary>JSON serialization for <see cref="ProjectMemoryFile"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    WriteIndented = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(ProjectMemory))]
internal sealed partial class ProjectMemoryJsonContext : JsonSerializerContext;
