using System.Text.Json.Serialization;

namespace Gantry.Cli.Client;

/// <summary>JSON serialization for the details of local images.</summary>
[JsonSerializable(typeof(IReadOnlyList<LocalImageDetails>))]
internal sealed partial class LocalImageJsonContext : JsonSerializerContext;
