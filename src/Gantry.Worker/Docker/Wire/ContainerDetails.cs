using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>A container as returned by inspect.</summary>
internal sealed record ContainerDetails
{
    public required string Id { get; init; }

    /// <summary>The name, which starts with a slash, as the engine stores it.</summary>
    public required string Name { get; init; }

    public DateTimeOffset Created { get; init; }

    /// <summary>The image's id.</summary>
    public required string Image { get; init; }

    public required ContainerState State { get; init; }

    public required ContainerConfig Config { get; init; }

    public required HostConfig HostConfig { get; init; }

    public required NetworkSettings NetworkSettings { get; init; }

    [AllowNull]
    public IReadOnlyList<MountPoint> Mounts
    {
        get;
        init => field = value ?? [];
    } = [];

    public int RestartCount { get; init; }

    public string? Platform { get; init; }

    public string? LogPath { get; init; }

    /// <summary>A file in the engine's folder for this container, or for the one whose network it shares.</summary>
    public string? HostnamePath { get; init; }
}

/// <summary>A mount of a container.</summary>
internal sealed record MountPoint
{
    public string? Type { get; init; }

    /// <summary>The volume's name; null for binds.</summary>
    public string? Name { get; init; }

    public string? Source { get; init; }

    public string? Destination { get; init; }

    public string? Driver { get; init; }

    public string? Mode { get; init; }

    [JsonPropertyName("RW")]
    public bool Writable { get; init; }

    public string? Propagation { get; init; }
}

/// <summary>The network settings of a container.</summary>
internal sealed record NetworkSettings
{
    /// <summary>The endpoints, by network name.</summary>
    [AllowNull]
    public IReadOnlyDictionary<string, EndpointSettings> Networks
    {
        get;
        init => field = value ?? new Dictionary<string, EndpointSettings>();
    } = new Dictionary<string, EndpointSettings>();

    /// <summary>Published ports by <c>80/tcp</c>; the value is null for a port that is only exposed.</summary>
    [AllowNull]
    public IReadOnlyDictionary<string, IReadOnlyList<PortBinding>?> Ports
    {
        get;
        init => field = value ?? new Dictionary<string, IReadOnlyList<PortBinding>?>();
    } = new Dictionary<string, IReadOnlyList<PortBinding>?>();
}

/// <summary>Exit of a container's process.</summary>
/// <param name="Error">Set when the engine could not wait.</param>
internal sealed record ContainerExit(
    [property: JsonPropertyName("StatusCode")] int ExitCode,
    EngineError? Error = null
);
