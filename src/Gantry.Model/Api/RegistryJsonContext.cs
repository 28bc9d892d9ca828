using System.Text.Json.Serialization;
using Gantry.Model.Registries;

namespace Gantry.Model.Api;

/// <summary>The JSON types of registry logins, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(StoredRegistryLogin))]
[JsonSerializable(typeof(RegistryLoginRequest))]
[JsonSerializable(typeof(ListResponse<RegistryItem>))]
[JsonSerializable(typeof(WatchEvent<RegistryItem>))]
public sealed partial class RegistryJsonContext : JsonSerializerContext;
