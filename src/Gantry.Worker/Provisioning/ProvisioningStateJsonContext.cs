using System.Text.Json.Serialization;

namespace Gantry.Worker.Provisioning;

/// <summary>The files in which a worker remembers what it has provisioned.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase
)]
[JsonSerializable(typeof(NfsServerState))]
[JsonSerializable(typeof(K3sInstallation))]
internal sealed partial class ProvisioningStateJsonContext : JsonSerializerContext;
