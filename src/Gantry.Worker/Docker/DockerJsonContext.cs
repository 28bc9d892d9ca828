using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>The engine's JSON: its own (Pascal case) names, null members left out, unknown ones ignored.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(Dictionary<string, IReadOnlyList<string>>), TypeInfoPropertyName = "FilterTerms")]
[JsonSerializable(typeof(EngineRegistryAuth))]
[JsonSerializable(typeof(JsonNode))]
[JsonSerializable(typeof(EngineError))]
[JsonSerializable(typeof(EngineVersion))]
[JsonSerializable(typeof(EngineInfo))]
[JsonSerializable(typeof(EngineEvent))]
[JsonSerializable(typeof(CreateContainerRequest))]
[JsonSerializable(typeof(CreateContainerResponse))]
[JsonSerializable(typeof(ContainerDetails))]
[JsonSerializable(typeof(ContainerExit))]
[JsonSerializable(typeof(List<ContainerSummary>), TypeInfoPropertyName = "ContainerSummaries")]
[JsonSerializable(typeof(CreateExecRequest))]
[JsonSerializable(typeof(StartExecRequest))]
[JsonSerializable(typeof(ExecDetails))]
[JsonSerializable(typeof(CreateObjectResponse))]
[JsonSerializable(typeof(ImageDetails))]
[JsonSerializable(typeof(List<ImageSummary>), TypeInfoPropertyName = "ImageSummaries")]
[JsonSerializable(typeof(DistributionInspectResponse))]
[JsonSerializable(typeof(PullProgress))]
[JsonSerializable(typeof(ContainerConfig))]
[JsonSerializable(typeof(CreateNetworkRequest))]
[JsonSerializable(typeof(NetworkDetails))]
[JsonSerializable(typeof(List<NetworkDetails>), TypeInfoPropertyName = "NetworkList")]
[JsonSerializable(typeof(ConnectNetworkRequest))]
[JsonSerializable(typeof(DisconnectNetworkRequest))]
[JsonSerializable(typeof(CreateVolumeRequest))]
[JsonSerializable(typeof(VolumeDetails))]
[JsonSerializable(typeof(VolumeList))]
[JsonSerializable(typeof(EngineDiskUsage))]
[JsonSerializable(typeof(PluginDetails))]
[JsonSerializable(typeof(SecretProviderRequest))]
[JsonSerializable(typeof(SecretProviderResponse))]
internal sealed partial class DockerJsonContext : JsonSerializerContext;
