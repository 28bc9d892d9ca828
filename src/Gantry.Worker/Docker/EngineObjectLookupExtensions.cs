using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Looks up engine objects that may not exist.</summary>
internal static class EngineObjectLookupExtensions
{
    extension(IEngineImageApi images)
    {
        /// <returns>Null if the engine does not have the object.</returns>
        public async Task<ImageDetails?> FindAsync(string image, CancellationToken ct)
        {
            try
            {
                return await images.InspectAsync(image, ct);
            }
            catch (EngineException ex) when (ex.IsNotFound)
            {
                // With containerd's image store, the default since Docker 29, an image that no registry has gets a
                // digest all the same. It is the image's id, and once the tag refers to a newer build, only the id
                // still finds the image.
                return ImageReferenceParser.GetDigest(image) is { } id ? await images.FindAsync(id, ct) : null;
            }
        }
    }
}
