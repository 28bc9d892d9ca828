using System.Text.Json.Serialization;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>The format of what pages read in another form than <see cref="ApiJsonContext"/> has.</summary>
[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
[JsonSerializable(typeof(ListResponse<ServiceSummary>))]
[JsonSerializable(typeof(WatchEvent<ServiceSummary>))]
[JsonSerializable(typeof(StackDraft))]
public sealed partial class WebUiJsonContext : JsonSerializerContext;
