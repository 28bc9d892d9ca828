using Gantry.Model.Services;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Docker;

/// <summary>Looks up engine objects that may not exist.</summary>
internal static class EngineObjectLookupExtensions
{
    extension(IEngineContainerApi containers)
    {
        /// <summary>
        /// Returns those of the listed containers that run or are paused, with their current state. On a full disk, a list
        /// keeps showing an earlier one (findings/docker-list-stale-on-full-disk.sh).
        /// </summary>
        public async Task<IReadOnlyList<ContainerSummary>> FindRunningAsync(
            IEnumerable<ContainerSummary> listed,
            CancellationToken ct
        )
        {
            return [.. (await Task.WhenAll(listed.Select(RefreshAsync))).OfType<ContainerSummary>()];

            async Task<ContainerSummary?> RefreshAsync(ContainerSummary container)
            {
                try
                {
                    return (await containers.InspectAsync(container.Id, ct)).State is { Running: true } state
                        ? container with
                        {
                            State = state.Paused ? "paused" : state.Status,
                        }
                        : null;
                }
                // A stopped container that is damaged must not block its volumes.
                catch (EngineException ex)
                    when (ex.IsNotFound
                        || (ex.Status is not null && container.State is "exited" or "dead" or "removing")
                    )
                {
                    return null;
                }
            }
        }
    }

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

        /// <param name="name">The new name, with or without a tag. Another image with this name loses it.</param>
        public Task TagAsync(string image, string name, CancellationToken ct)
        {
            var repository = ImageReferenceParser.GetRepository(name);
            return images.TagAsync(
                image,
                repository,
                ImageReferenceParser.WithTag(name)[(repository.Length + 1)..],
                ct
            );
        }
    }
}
