using System.Text.Json.Serialization;
using Gantry.Model.Conditions;
using Gantry.Model.Notifications;

namespace Gantry.Model.Api;

/// <summary>The JSON types of conditions and notifications, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(NotificationChannel))]
[JsonSerializable(typeof(ChannelTarget))]
[JsonSerializable(typeof(ListResponse<Condition>))]
[JsonSerializable(typeof(AddChannelRequest))]
[JsonSerializable(typeof(SilenceRequest))]
[JsonSerializable(typeof(ListResponse<ChannelItem>))]
[JsonSerializable(typeof(WatchEvent<ChannelItem>))]
[JsonSerializable(typeof(ListResponse<Silence>))]
[JsonSerializable(typeof(WatchEvent<Silence>))]
public sealed partial class NotificationJsonContext : JsonSerializerContext;
