using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls that run additional processes inside a running container.</summary>
internal interface IEngineExecApi
{
    /// <returns>The id of the exec, which is not started yet.</returns>
    /// <exception cref="EngineException">404 no such container; 409 it is not running.</exception>
    Task<string> CreateAsync(string container, CreateExecRequest body, CancellationToken ct);

    /// <summary>
    /// Starts the exec and attaches to it. Disposing the session detaches but does not kill the process.
    /// </summary>
    Task<ExecProcessConnection> StartAsync(string exec, bool tty, CancellationToken ct);

    /// <summary>
    /// Attaches to the input and output of a container's own process, also before it starts. The output ends with the process, or
    /// when it cannot start.
    /// </summary>
    Task<ExecProcessConnection> AttachAsync(string container, bool tty, CancellationToken ct);

    /// <summary>Resizes the terminal of a container's own process.</summary>
    /// <exception cref="EngineException">It is not running.</exception>
    Task ResizeAttachedAsync(string container, int columns, int rows, CancellationToken ct);

    /// <summary>Starts the exec without attaching to it.</summary>
    /// <exception cref="EngineException">The exec cannot be started; the message has the engine's reason.</exception>
    Task StartDetachedAsync(string exec, bool tty, CancellationToken ct);

    Task ResizeAsync(string exec, int columns, int rows, CancellationToken ct);

    /// <summary>The exit code is available once the session's output has ended.</summary>
    Task<ExecDetails> InspectAsync(string exec, CancellationToken ct);
}
