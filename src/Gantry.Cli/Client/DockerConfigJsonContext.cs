using System.Text.Json.Serialization;

namespace Gantry.Cli.Client;

[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(DockerConfigFile))]
[JsonSerializable(typeof(DockerCredential))]
internal sealed partial class DockerConfigJsonContext : JsonSerializerContext;
