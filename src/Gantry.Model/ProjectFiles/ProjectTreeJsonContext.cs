using System.Text.Json.Serialization;

namespace Gantry.Model.ProjectFiles;

/// <summary>The form in which a tree is stored. A change to it changes all digests, and so replaces tasks.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
[JsonSerializable(typeof(ProjectTree))]
internal sealed partial class ProjectTreeJsonContext : JsonSerializerContext;
