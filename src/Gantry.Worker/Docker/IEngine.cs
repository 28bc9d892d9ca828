using Gantry.Model.Services;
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

    /// <summary>Responds within the ping timeout or throws. All later calls use the returned version.</summary>
    Task<EngineApiVersion> PingAsync(CancellationToken ct);

    Task<EngineVersion> VersionAsync(CancellationToken ct);

    Task<EngineInfo> InfoAsync(CancellationToken ct);

    /// <summary>Checks the login at the registry; throws if it is rejected.</summary>
    /// <exception cref="EngineException">
    /// The status is unreliable: engine 20.10 returns 500 for a wrong password at a registry on loopback. The reason
    /// contains the registry's 401.
    /// </exception>
    Task CheckLoginAsync(EngineRegistryAuth login, CancellationToken ct);

    /// <summary>Asks a secret provider plug-in of this engine for a value.</summary>
    /// <exception cref="EngineException">Refused: the plug-in is not installed, is disabled, does not respond, or has no such value.</exception>
    Task<byte[]> GetSecretAsync(string plugin, SecretProviderRequest request, CancellationToken ct);

    /// <summary>
    /// Streams events as they happen, without end. Treat them as hints: the engine keeps only its last 256 and none
    /// from before its own start, so list again after every reconnect.
    /// </summary>
    /// <param name="since">Inclusive; null starts now. To resume, pass <see cref="EngineEvent.TimeNano"/> of the last
    /// event plus one. To miss nothing around a list call, pass the time just before it.</param>
    IAsyncEnumerable<EngineEvent> EventsAsync(EngineObjectFilter filter, EngineTimestamp? since, CancellationToken ct);
}

/// <summary>Calls about containers. <c>container</c> is an id, a unique prefix of one, or a name.</summary>
internal interface IEngineContainerApi
{
    /// <param name="platform">For example <c>linux/amd64</c>; null uses the engine's own.</param>
    /// <exception cref="EngineException">404 no such image; 409 the name is taken; 400 the body is invalid.</exception>
    Task<CreateContainerResponse> CreateAsync(string name, CreateContainerRequest body, string? platform, CancellationToken ct);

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

    /// <summary>Reads a file or folder of a container, which need not run, as a tar archive. Its volumes are mounted.</summary>
    Task<Stream> ReadFilesAsync(string container, string path, CancellationToken ct);

    /// <summary>Extracts a tar archive into a folder of a container, which need not run. Its volumes are mounted.</summary>
    /// <remarks>A folder that the archive has as a file is removed with its content first.</remarks>
    Task WriteFilesAsync(string container, string folder, Stream tar, CancellationToken ct);

    /// <summary>Waits until the container is not running; returns at once if it is not running now. No timeout.</summary>
    Task<ContainerExit> WaitAsync(string container, CancellationToken ct);

    /// <summary>
    /// Reads a container's output, also of stopped ones. With follow it ends when the container does; engine 20.10 then
    /// omits a last line without a line feed (measured, 6 of 6), which only a read without follow returns.
    /// </summary>
    IAsyncEnumerable<OutputFrame> LogsAsync(string container, ContainerLogQuery query, CancellationToken ct);
}

/// <summary>Calls that run additional processes inside a running container.</summary>
internal interface IEngineExecApi
{
    /// <returns>The id of the exec, which is not started yet.</returns>
    /// <exception cref="EngineException">404 no such container; 409 it is not running.</exception>
    Task<string> CreateAsync(string container, CreateExecRequest body, CancellationToken ct);

    /// <summary>Starts the exec and attaches to it. Disposing the session detaches but does not kill the process.</summary>
    Task<ExecProcessConnection> StartAsync(string exec, bool tty, CancellationToken ct);

    /// <summary>Attaches to the output of a container's own process, also before it starts. The output ends with the process, or when it cannot start.</summary>
    Task<ExecProcessConnection> AttachAsync(string container, bool tty, CancellationToken ct);

    /// <summary>Starts the exec without attaching to it.</summary>
    /// <exception cref="EngineException">It cannot be started; the message has the engine's reason.</exception>
    Task StartDetachedAsync(string exec, bool tty, CancellationToken ct);

    Task ResizeAsync(string exec, int columns, int rows, CancellationToken ct);

    /// <summary>The exit code is available once the session's output has ended.</summary>
    Task<ExecDetails> InspectAsync(string exec, CancellationToken ct);
}

/// <summary>Calls about images. <c>image</c> is a reference (name, name:tag, name@digest) or an image id.</summary>
internal interface IEngineImageApi
{
    Task<ImageDetails> InspectAsync(string image, CancellationToken ct);

    Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <summary>Pulls an image and reports progress. The image is available when the sequence ends without an exception.</summary>
    /// <param name="login">Null pulls anonymously.</param>
    /// <exception cref="EngineException">The registry denied access, does not have the image or cannot be reached; or
    /// it sent nothing for the idle timeout.</exception>
    IAsyncEnumerable<PullProgress> PullAsync(string image, string? platform, EngineRegistryAuth? login, CancellationToken ct);

    /// <summary>Asks the registry which image a tag currently refers to; nothing is pulled.</summary>
    /// <param name="login">Null asks anonymously.</param>
    /// <exception cref="EngineException">The registry denied access, does not have the image or cannot be reached. The
    /// status is unreliable: registries differ.</exception>
    Task<DistributionInspectResponse> InspectInRegistryAsync(string image, EngineRegistryAuth? login, CancellationToken ct);

    /// <exception cref="EngineException">409 a container uses it.</exception>
    Task RemoveAsync(string image, bool force, CancellationToken ct);

    /// <param name="repository">The new name without its tag. Another image with this name loses it.</param>
    Task TagAsync(string image, string repository, string tag, CancellationToken ct);

    /// <summary>Returns the image with all its layers as a tar archive, like <c>docker save</c>.</summary>
    Task<Stream> SaveAsync(string image, CancellationToken ct);

    /// <summary>Creates an image from an archive of <see cref="SaveAsync"/>, which it reads to the end. Names in the archive are ignored.</summary>
    /// <returns>Its id, which engines with another image store compute differently.</returns>
    /// <exception cref="EngineException">It is no such archive, or it lacks a layer that is not here either.</exception>
    Task<string> LoadAsync(Stream archive, CancellationToken ct);
}

/// <summary>Calls about networks. <c>network</c> is an id or a name.</summary>
internal interface IEngineNetworkApi
{
    /// <returns>The id.</returns>
    /// <exception cref="EngineException">409 the name is taken; 403 the subnet overlaps another one.</exception>
    Task<string> CreateAsync(CreateNetworkRequest body, CancellationToken ct);

    Task<NetworkDetails> InspectAsync(string network, CancellationToken ct);

    /// <summary>Without the containers on each network: only inspect returns those.</summary>
    Task<IReadOnlyList<NetworkDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <exception cref="EngineException">403 containers are still on it.</exception>
    Task RemoveAsync(string network, CancellationToken ct);

    Task ConnectAsync(string network, string container, EndpointSettings endpoint, CancellationToken ct);

    Task DisconnectAsync(string network, string container, bool force, CancellationToken ct);
}

/// <summary>Calls about named volumes.</summary>
internal interface IEngineVolumeApi
{
    /// <summary>Returns an existing volume of that name and driver unchanged: its labels tell who created it.</summary>
    Task<VolumeDetails> CreateAsync(CreateVolumeRequest body, CancellationToken ct);

    Task<VolumeDetails> InspectAsync(string volume, CancellationToken ct);

    Task<IReadOnlyList<VolumeDetails>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <exception cref="EngineException">409 a container uses it.</exception>
    Task RemoveAsync(string volume, bool force, CancellationToken ct);

    /// <summary>Measures all volumes. The engine reads every folder for this, which may take minutes.</summary>
    Task<IReadOnlyList<MeasuredVolume>> MeasureAsync(CancellationToken ct);
}

internal static class EngineObjectLookupExtensions
{
    extension(IEngineImageApi images)
    {
        /// <returns>Null if the engine does not have it.</returns>
        public async Task<ImageDetails?> FindAsync(string image, CancellationToken ct)
        {
            try
            {
                return await images.InspectAsync(image, ct);
            }
            catch (EngineException missing) when (missing.IsNotFound)
            {
                // With containerd's image store, the default since Docker 29, an image that no registry has gets a digest all
                // the same. It is the image's id, and once the tag refers to a newer build, only the id still finds the image.
                return ImageReferenceParser.DigestOf(image) is { } id ? await images.FindAsync(id, ct) : null;
            }
        }
    }
}
