using System.Text.Json.Serialization;
using Gantry.Model.Importing;
using Gantry.Model.NodeOperations;
using Gantry.Model.Provisioning;

namespace Gantry.Model.Api;

/// <summary>
/// The JSON types of node operations, provisioned resources and imports, with the same options as
/// <see cref="ApiJsonContext"/>.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(NodeOperation))]
[JsonSerializable(typeof(ListResponse<NodeOperationItem>))]
[JsonSerializable(typeof(WatchEvent<NodeOperationItem>))]
[JsonSerializable(typeof(RebootRequest))]
[JsonSerializable(typeof(ProvisionedResource))]
[JsonSerializable(typeof(ResourceCredentials))]
[JsonSerializable(typeof(ListResponse<ResourceItem>))]
[JsonSerializable(typeof(WatchEvent<ResourceItem>))]
[JsonSerializable(typeof(SwarmDeployRequest))]
[JsonSerializable(typeof(S3AccessItem))]
[JsonSerializable(typeof(KubeconfigItem))]
[JsonSerializable(typeof(StackImport))]
[JsonSerializable(typeof(ImportRequest))]
[JsonSerializable(typeof(ImportPlan))]
public sealed partial class ProvisioningJsonContext : JsonSerializerContext;
