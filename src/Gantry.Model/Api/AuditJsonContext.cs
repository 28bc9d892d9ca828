using System.Text.Json.Serialization;
using Gantry.Model.Events;

namespace Gantry.Model.Api;

/// <summary>The JSON types of the audit log, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(AuditArchive))]
[JsonSerializable(typeof(AuditForwarding))]
[JsonSerializable(typeof(AuditForwardingItem))]
[JsonSerializable(typeof(AuditForwardingRequest))]
public sealed partial class AuditJsonContext : JsonSerializerContext;
