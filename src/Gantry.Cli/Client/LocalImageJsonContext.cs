using System.Text.Json.Serialization;

namespace Gantry.Cli.Client;

[JsonSerializable(typeof(IReadOnlyList<LocalImageDetails>))]
internal sealed partial class LocalImageJsonContext : JsonSerializerContext;
