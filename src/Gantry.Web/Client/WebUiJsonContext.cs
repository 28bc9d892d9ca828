using System.Text.Json.Serialization;
using Gantry.Model.Api;

namespace Gantry.Web.Client;

/// <summary>
/// JSON serialization for responses that pages read in a different form than <see cref="ApiJsonContext"/>.
/// </summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase
)]
[JsonSerializable(typeof(ListResponse<ServiceSummary>))]
[JsonSerializable(typeof(WatchEvent<ServiceSummary>))]
[JsonSerializable(typeof(StackDraft))]
public sealed partial class WebUiJsonContext : JsonSerializerContext;
