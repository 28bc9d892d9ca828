using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls about containers. <c>container</c> is an id, a unique prefix of one, or a name.</summary>
internal interface IEngineContainerApi
{
    /// <param name="platform">The platform, for example <c>linux/amd64</c>; null uses the engine's own.</param>
    /// <exception cref="EngineException">404 no such image; 409 the name is taken; 400 the body is invalid.</exception>
    Task<CreateContainerResponse> CreateAsync(
        string name,
        CreateContainerRequest body,
        string? platform,
        CancellationToken ct
    );

    /// <summary>Idempotent: a running container is not changed.</summary>
    Task StartAsync(string container, CancellationToken ct);

    /// <summary>
    /// Sends the stop signal, and kills the process after the grace period. Returns when the process has ended.
    /// Idempotent.
    /// </summary>
    Task StopAsync(string container, TimeSpan grace, CancellationToken ct);

    /// <exception cref="EngineException">409 the container is not running.</exception>
    Task KillAsync(string container, string signal, CancellationToken ct);

    /// <summary>Freezes all processes of a running container.</summary>
    /// <exception cref="EngineException">409 the container is not running, or is paused already.</exception>
    Task PauseAsync(string container, CancellationToken ct);

    /// <exception cref="EngineException">500 the container is not paused.</exception>
    Task ResumeAsync(string container, CancellationToken ct);

    Task<ContainerDetails> InspectAsync(string container, CancellationToken ct);

    /// <param name="all">Includes stopped containers.</param>
    Task<IReadOnlyList<ContainerSummary>> ListAsync(EngineObjectFilter filter, bool all, CancellationToken ct);

    /// <param name="force">Kills a running container first; without it a running container is a 409.</param>
    /// <param name="volumes">Also removes its anonymous volumes.</param>
    Task RemoveAsync(string container, bool force, bool volumes, CancellationToken ct);

    /// <summary>
    /// Reads a file or folder of a container, which need not run, as a tar archive. Its volumes are mounted.
    /// </summary>
    Task<Stream> ReadFilesAsync(string container, string path, CancellationToken ct);

    /// <summary>
    /// Extracts a tar archive into a folder of a container, which need not run. Its volumes are mounted.
    /// </summary>
    /// <param name="keepsTypes">Fails if the archive has a folder as a file. Otherwise that folder is removed with its content.</param>
    Task WriteFilesAsync(string container, string folder, Stream tar, bool keepsTypes, CancellationToken ct);

    /// <summary>
    /// Waits until the container is not running; returns at once if it is not running now. No timeout.
    /// </summary>
    Task<ContainerExit> WaitAsync(string container, CancellationToken ct);

    /// <summary>
    /// Reads a container's output, also of stopped ones. With follow it ends when the container does; engine 20.10 then
    /// omits a last line without a line feed (measured, 6 of 6), which only a read without follow returns.
    /// </summary>
    IAsyncEnumerable<OutputFrame> ReadLogsAsync(string container, ContainerLogQuery query, CancellationToken ct);
}
