using System.Text.Json.Serialization;

namespace Gantry.Cli.Client;

/// <summary>JSON serialization for the Docker client's configuration.</summary>
[JsonSourceGenerationOptions(PropertyNameCaseInsensitive = true)]
[JsonSerializable(typeof(DockerConfigFile))]
[JsonSerializable(typeof(DockerCredential))]
internal sealed partial class DockerConfigJsonContext : JsonSerializerContext;
