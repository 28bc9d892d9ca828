namespace Gantry.Model.Api;

/// <summary>First control message of an exec stream.</summary>
/// <param name="Rows">Rows of the terminal; 0 without one.</param>
/// <param name="Environment">Each as <c>NAME=VALUE</c>.</param>
/// <param name="Detach">The response is sent as soon as the command has started, with exit code 0.</param>
public sealed record ExecRequest(
    IReadOnlyList<string> Command,
    bool Tty = false,
    bool Stdin = false,
    int Rows = 0,
    int Columns = 0,
    string? User = null,
    string? WorkingDir = null,
    IReadOnlyList<string>? Environment = null,
    bool Detach = false
)
{
    /// <summary>
    /// Instead of running a command, connects to the container's own process, and lets a container start that waits
    /// for this (<see cref="OneOffCommandRequest.AwaitsClient"/>). The exit code is 0 once the output has ended.
    /// </summary>
    public bool Attach { get; init; }
}
