using System.Text.Json.Serialization;

namespace Gantry.Worker.Docker.Wire;

/// <summary>A process to run in a container.</summary>
internal sealed record CreateExecRequest(IReadOnlyList<string> Cmd)
{
    public bool? Tty { get; init; }

    public bool? AttachStdin { get; init; }

    public bool? AttachStdout { get; init; } = true;

    public bool? AttachStderr { get; init; } = true;

    public IReadOnlyList<string>? Env { get; init; }

    public string? User { get; init; }

    public string? WorkingDir { get; init; }

    public bool? Privileged { get; init; }

    public string? DetachKeys { get; init; }
}

/// <summary>A request to start an exec instance.</summary>
internal sealed record StartExecRequest(bool Detach, bool Tty);

/// <summary>The result of inspecting an exec instance.</summary>
internal sealed record ExecDetails
{
    [JsonPropertyName("ID")]
    public required string Id { get; init; }

    [JsonPropertyName("ContainerID")]
    public string? ContainerId { get; init; }

    public bool Running { get; init; }

    /// <summary>
    /// Null until the process exits. 126 after we detached from a running process comes from the engine, not from the
    /// program.
    /// </summary>
    public int? ExitCode { get; init; }

    public int Pid { get; init; }
}
