using System.Text.Json;
using Gantry.Model.Ids;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Recognizes images with equal content.</summary>
internal static class ImageContentHash
{
    /// <summary>
    /// Hashes the layers and the settings for containers. The id would also cover when and how the image was built, so
    /// that the same image has another id on each node that built or imported it.
    /// </summary>
    public static string Compute(ImageDetails image)
    {
        // Left by the container that the image was made from.
        var config = (image.Config ?? new ContainerConfig()) with { Image = null, Hostname = null, Domainname = null };
        return StableHash.ComputeSha256Hex(
            $"{image.Os}/{image.Architecture}{image.Variant} {string.Join(' ', image.RootFS?.Layers ?? [])} {JsonSerializer.Serialize(config, DockerJsonContext.Default.ContainerConfig)}"
        );
    }
}
