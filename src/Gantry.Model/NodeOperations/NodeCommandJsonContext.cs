using System.Text.Json.Serialization;

namespace Gantry.Model.NodeOperations;

/// <summary>The JSON of the messages between the manager and a worker during an operation.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(NodeCommandMessage))]
internal sealed partial class NodeCommandJsonContext : JsonSerializerContext;
