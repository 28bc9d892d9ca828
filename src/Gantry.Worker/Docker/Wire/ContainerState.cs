using System.Diagnostics.CodeAnalysis;
using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>The runtime state of a container.</summary>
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

    /// <summary>The process ID; 0 while the container is not running.</summary>
    public int Pid { get; init; }

    public int ExitCode { get; init; }

    /// <summary>Why the last start failed; empty if it did not fail.</summary>
    public string? Error { get; init; }

    /// <summary>The start time; year 1 if the container never started.</summary>
    public DateTimeOffset StartedAt { get; init; }

    /// <summary>The exit time; year 1 if the container never exited.</summary>
    public DateTimeOffset FinishedAt { get; init; }

    /// <summary>Null without a health check.</summary>
    public ContainerHealth? Health { get; init; }
}

/// <summary>The health check status of a container.</summary>
internal sealed record ContainerHealth
{
    /// <summary><c>none starting healthy unhealthy</c>.</summary>
    public required string Status { get; init; }

    public int FailingStreak { get; init; }

    /// <summary>The last five checks, oldest first.</summary>
    [AllowNull]
    public IReadOnlyList<HealthcheckResult> Log
    {
        get;
        init => field = value ?? [];
    } = [];
}

/// <summary>The result of one health check run.</summary>
internal sealed record HealthcheckResult(DateTimeOffset Start, DateTimeOffset End, int ExitCode, string? Output);
