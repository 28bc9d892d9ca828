using System.Text.Json.Serialization;
using Gantry.Model.Backups;

namespace Gantry.Model.Api;

/// <summary>The JSON types of backups, with the same options as <see cref="ApiJsonContext"/>.</summary>
[JsonSourceGenerationOptions(
    GenerationMode = JsonSourceGenerationMode.Metadata,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(BackupSettings))]
[JsonSerializable(typeof(BackupStatus))]
[JsonSerializable(typeof(BackupSettingsRequest))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(ConfirmRestoreRequest))]
[JsonSerializable(typeof(RecoveryKeyItem))]
[JsonSerializable(typeof(RunBackupRequest))]
[JsonSerializable(typeof(ListResponse<BackupFileItem>))]
public sealed partial class BackupJsonContext : JsonSerializerContext;
