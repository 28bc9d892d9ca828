using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>A container as returned by inspect.</summary>
internal sealed record ContainerDetails
{
    public required string Id { get; init; }

    /// <summary>Starts with a slash, as the engine stores it.</summary>
    public required string Name { get; init; }

    public DateTimeOffset Created { get; init; }

    /// <summary>The image's id.</summary>
    public required string Image { get; init; }

    public required ContainerState State { get; init; }

    public required ContainerConfig Config { get; init; }

    public required HostConfig HostConfig { get; init; }

    public required NetworkSettings NetworkSettings { get; init; }

    [AllowNull]
    public IReadOnlyList<MountPoint> Mounts { get; init => field = value ?? []; } = [];

    public int RestartCount { get; init; }

    public string? Platform { get; init; }

    public string? LogPath { get; init; }
}

internal sealed record ContainerState
{
    /// <summary><c>created running paused restarting removing exited dead</c>.</summary>
    public required string Status { get; init; }

    public bool Running { get; init; }

    public bool Paused { get; init; }

    public bool Restarting { get; init; }

    public bool Dead { get; init; }

    [JsonPropertyName("OOMKilled")]
    public bool OomKilled { get; init; }

    /// <summary>0 while it is not running.</summary>
    public int Pid { get; init; }

    public int ExitCode { get; init; }

    /// <summary>Why the last start failed; empty if it did not fail.</summary>
    public string? Error { get; init; }

    /// <summary>Year 1 if it never started.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>Year 1 if it never ended.</summary>
    public DateTimeOffset FinishedAt { get; init; }

    /// <summary>Null without a health check.</summary>
    public ContainerHealth? Health { get; init; }
}

internal sealed record ContainerHealth
{
    /// <summary><c>none starting healthy unhealthy</c>.</summary>
    public required string Status { get; init; }

    public int FailingStreak { get; init; }

    /// <summary>The last five checks, oldest first.</summary>
    [AllowNull]
    public IReadOnlyList<HealthcheckResult> Log { get; init => field = value ?? []; } = [];
}

internal sealed record HealthcheckResult(DateTimeOffset Start, DateTimeOffset End, int ExitCode, string? Output);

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

/// <summary>A container as returned by a list call.</summary>
internal sealed record ContainerSummary
{
    public required string Id { get; init; }

    /// <summary>Each starts with a slash.</summary>
    [AllowNull]
    public IReadOnlyList<string> Names { get; init => field = value ?? []; } = [];

    /// <summary>Its first name, as users write it.</summary>
    [JsonIgnore]
    public string Name => Names.Count > 0 ? Names[0].TrimStart('/') : Id;

    public string? Image { get; init; }

    [JsonPropertyName("ImageID")]
    public string? ImageId { get; init; }

    /// <summary>Seconds since 1970.</summary>
    public long Created { get; init; }

    /// <summary><c>created running paused restarting removing exited dead</c>.</summary>
    public required string State { get; init; }

    /// <summary>For people: <c>Up 2 minutes (healthy)</c>.</summary>
    public string? Status { get; init; }

    [AllowNull]
    public IReadOnlyDictionary<string, string> Labels
    {
        get;
        init => field = value ?? new Dictionary<string, string>();
    } = new Dictionary<string, string>();

    [AllowNull]
    public IReadOnlyList<MountPoint> Mounts { get; init => field = value ?? []; } = [];

    public NetworkSettings? NetworkSettings { get; init; }
}

internal sealed record NetworkSettings
{
    /// <summary>By network name.</summary>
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
internal sealed record ContainerExit([property: JsonPropertyName("StatusCode")] int ExitCode, EngineError? Error = null);
