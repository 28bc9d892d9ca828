using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Calls about images. <c>image</c> is a reference (name, name:tag, name@digest) or an image id.</summary>
internal interface IEngineImageApi
{
    Task<ImageDetails> InspectAsync(string image, CancellationToken ct);

    Task<IReadOnlyList<ImageSummary>> ListAsync(EngineObjectFilter filter, CancellationToken ct);

    /// <summary>
    /// Pulls an image and reports progress. The image is available when the sequence ends without an exception.
    /// </summary>
    /// <param name="login">Null pulls anonymously.</param>
    /// <exception cref="EngineException">The registry denied access, does not have the image or cannot be reached; or
    /// it sent nothing for the idle timeout.</exception>
    IAsyncEnumerable<PullProgress> PullAsync(
        string image,
        string? platform,
        EngineRegistryAuth? login,
        CancellationToken ct
    );

    /// <summary>Asks the registry which image a tag currently refers to; nothing is pulled.</summary>
    /// <param name="login">Null asks anonymously.</param>
    /// <exception cref="EngineException">The registry denied access, does not have the image or cannot be reached. The
    /// status is unreliable: registries differ.</exception>
    Task<DistributionInspectResponse> InspectInRegistryAsync(
        string image,
        EngineRegistryAuth? login,
        CancellationToken ct
    );

    /// <exception cref="EngineException">409 a container uses the image.</exception>
    Task RemoveAsync(string image, bool force, CancellationToken ct);

    /// <param name="repository">The new name without its tag. Another image with this name loses it.</param>
    Task TagAsync(string image, string repository, string tag, CancellationToken ct);

    /// <summary>Returns the image with all its layers as a tar archive, like <c>docker save</c>.</summary>
    Task<Stream> SaveAsync(string image, CancellationToken ct);

    /// <summary>Creates an image from an archive, like <c>docker load</c>.</summary>
    /// <param name="write">Writes the archive.</param>
    /// <returns>The image ID. Engines with a different image store compute a different ID.</returns>
    /// <exception cref="EngineException">
    /// The archive is invalid, or lacks a layer that the engine does not have either.
    /// </exception>
    Task<string> LoadAsync(Func<Stream, CancellationToken, Task> write, CancellationToken ct);
}
