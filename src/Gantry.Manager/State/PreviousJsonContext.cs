using System.Text.Json.Serialization;

namespace Gantry.Manager.State;

/// <summary>The forms that only earlier builds store.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase
)]
[JsonSerializable(typeof(PreviousNodeProblems))]
internal sealed partial class PreviousJsonContext : JsonSerializerContext;
