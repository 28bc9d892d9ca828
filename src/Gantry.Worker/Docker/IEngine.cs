using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>
/// The container engine that a worker uses. Implemented by <c>DockerEngine</c>, and simulated in tests. Every call
/// may throw <see cref="EngineException"/>; its failure says which kind.
/// </summary>
internal interface IEngine
{
    IEngineContainerApi Containers { get; }

    IEngineExecApi Execs { get; }

    IEngineImageApi Images { get; }

    IEngineNetworkApi Networks { get; }

    IEngineVolumeApi Volumes { get; }

    IEngineJsonApi Json { get; }

    /// <summary>Responds within the ping timeout or throws. All later calls use the returned version.</summary>
    Task<EngineApiVersion> PingAsync(CancellationToken ct);

    Task<EngineVersion> GetVersionAsync(CancellationToken ct);

    Task<EngineInfo> GetInfoAsync(CancellationToken ct);

    /// <summary>Checks the login at the registry; throws if it is rejected.</summary>
    /// <exception cref="EngineException">
    /// The status is unreliable: engine 20.10 returns 500 for a wrong password at a registry on loopback. The reason
    /// contains the registry's 401.
    /// </exception>
    Task CheckLoginAsync(EngineRegistryAuth login, CancellationToken ct);

    /// <summary>Asks a secret provider plug-in of this engine for a value.</summary>
    /// <exception cref="EngineException">
    /// Refused: the plug-in is not installed, is disabled, does not respond, or has no such value.
    /// </exception>
    Task<byte[]> GetSecretAsync(string plugin, SecretProviderRequest request, CancellationToken ct);

    /// <summary>
    /// Streams events as they happen, without end. Treat them as hints: the engine keeps only its last 256 and none
    /// from before its own start, so list again after every reconnect.
    /// </summary>
    /// <param name="since">
    /// The start time, inclusive; null starts now. To resume, pass <see cref="EngineEvent.TimeNano"/> of the last event
    /// plus one. To miss nothing around a list call, pass the time just before it.
    /// </param>
    IAsyncEnumerable<EngineEvent> WatchEventsAsync(
        EngineObjectFilter filter,
        EngineTimestamp? since,
        CancellationToken ct
    );
}
