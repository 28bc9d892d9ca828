using System.Text.Json.Serialization;

namespace Gantry.Manager.Features.Delivery.RegistryApi;

/// <summary>The responses of the distribution API.</summary>
[JsonSourceGenerationOptions(PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(RegistryErrorList))]
[JsonSerializable(typeof(TagList))]
[JsonSerializable(typeof(RepositoryList))]
internal sealed partial class DistributionJsonContext : JsonSerializerContext;

internal sealed record RegistryErrorList(IReadOnlyList<RegistryError> Errors);

internal sealed record RegistryError(string Code, string Message);

internal sealed record TagList(string Name, IReadOnlyList<string> Tags);

internal sealed record RepositoryList(IReadOnlyList<string> Repositories);
