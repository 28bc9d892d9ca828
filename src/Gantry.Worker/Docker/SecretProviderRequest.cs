using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker;

/// <summary>What a plug-in is told about the secret and the task that needs it.</summary>
/// <remarks>source: swarmkit manager/drivers/secrets.go, <c>SecretsProviderRequest</c></remarks>
internal sealed record SecretProviderRequest(
    string SecretName,
    IReadOnlyDictionary<string, string> SecretLabels,
    string? ServiceHostname,
    [property: JsonPropertyName("ServiceID")] string ServiceId,
    string ServiceName,
    IReadOnlyDictionary<string, string> ServiceLabels,
    [property: JsonPropertyName("TaskID")] string TaskId,
    string TaskName,
    string TaskImage,
    [property: JsonPropertyName("NodeID")] string NodeId);
