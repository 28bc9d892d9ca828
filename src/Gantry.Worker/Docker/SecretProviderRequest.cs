using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker;

/// <summary>The request that describes a secret and its task to a plug-in.</summary>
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
    [property: JsonPropertyName("NodeID")] string NodeId
);
