using System.Text.Json.Serialization;
using Gantry.Wire;
using Gantry.Worker.Docker;

namespace Gantry.Worker.StateFiles;

/// <summary>
/// JSON format of the worker's memory. As with every stored record, only optional members may be added.
/// </summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    IgnoreReadOnlyProperties = true,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(SavedTask))]
[JsonSerializable(typeof(LastContact))]
[JsonSerializable(typeof(IReadOnlyList<string>))]
[JsonSerializable(typeof(IReadOnlyList<SavedSecret>))]
[JsonSerializable(typeof(FollowedRevision))]
[JsonSerializable(typeof(StoredServiceDiscoveryState))]
[JsonSerializable(typeof(IReadOnlyList<PulledImage>))]
internal sealed partial class WorkerStateJsonContext : JsonSerializerContext;
