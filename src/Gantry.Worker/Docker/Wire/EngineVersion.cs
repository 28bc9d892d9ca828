using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The versions of the engine and its API.</summary>
internal sealed record EngineVersion
{
    /// <summary>The engine's version, such as <c>20.10.24</c>.</summary>
    public required string Version { get; init; }

    /// <summary>The newest API version that the engine supports.</summary>
    public required string ApiVersion { get; init; }

    [JsonPropertyName("MinAPIVersion")]
    public string? OldestApiVersion { get; init; }

    public string? Os { get; init; }

    public string? Arch { get; init; }

    public string? KernelVersion { get; init; }
}
