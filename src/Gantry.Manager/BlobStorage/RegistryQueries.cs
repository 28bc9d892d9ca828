using Gantry.Model.Images;
using Gantry.Model.ProjectFiles;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>Looks up the content of the cluster's registry. Pure.</summary>
internal static class RegistryQueries
{
    extension(Snapshot state)
    {
        public IEnumerable<RegistryManifest> GetManifests(string repository) =>
            state.GetAll<RegistryManifest>().Where(manifest => manifest.Repository == repository);

        /// <param name="reference">A tag or a digest.</param>
        public RegistryManifest? FindManifest(string repository, string reference) =>
            ClusterRegistry.IsDigest(reference)
                ? state.FindByName<RegistryManifest>(ClusterRegistry.FormatName(repository, reference))
                : state.GetManifests(repository).FirstOrDefault(manifest => manifest.Tags.Contains(reference));

        /// <param name="image">A reference or an image ID.</param>
        /// <returns>Null if the image is not in the cluster's registry.</returns>
        public RegistryManifest? FindRegistryImage(string image)
        {
            if (!ClusterRegistry.Contains(image))
                return ImageReferenceParser.GetIdOrDigest(image) is { } id
                    ? state.GetAll<RegistryManifest>().Where(m => m.GetImageIds().Contains(id)).MinBy(m => m.PushedAt)
                    : null;
            var (repository, reference) = ClusterRegistry.Parse(image);
            return state.FindManifest(repository, reference);
        }

        /// <returns>Why a service cannot use the image, if it is named as one of the registry but is not there; or null.</returns>
        public string? DescribeIfMissing(string image) =>
            ClusterRegistry.Contains(image) && state.FindRegistryImage(image) is null
                ? $"Image {image} is not in the cluster's registry. Push it first, or list the images with 'gantry image ls'."
                : null;

        /// <summary>Returns the manifest, and those that it lists directly or through other indexes.</summary>
        public List<RegistryManifest> Expand(RegistryManifest manifest)
        {
            List<RegistryManifest> found = [manifest];
            HashSet<string> seen = [];
            for (var i = 0; i < found.Count; i++)
                found.AddRange(
                    found[i]
                        .Manifests.Where(child => seen.Add(child.Digest))
                        .Select(child => state.FindManifest(manifest.Repository, child.Digest))
                        .OfType<RegistryManifest>()
                );
            return found;
        }

        /// <summary>Whether the image is recorded in the registry but lacks content, as after a restore on a new machine.</summary>
        /// <param name="hasBlob">Tells whether this manager has the blob with a digest.</param>
        public bool IsIncomplete(string image, Func<string, bool> hasBlob) =>
            state.FindRegistryImage(image) is { } manifest
            && !state.Expand(manifest).SelectMany(part => part.GetBlobs()).All(blob => hasBlob(blob.Digest));

        /// <summary>Returns the size in bytes of an image as it is stored, or of all images of an index.</summary>
        public long GetStoredSize(RegistryManifest manifest) =>
            state.Expand(manifest).SelectMany(m => m.GetBlobs()).DistinctBy(blob => blob.Digest).Sum(blob => blob.Size);

        /// <summary>Whether a manifest of the repository refers to the blob.</summary>
        public bool HasBlob(string repository, string digest) =>
            state.GetManifests(repository).Any(manifest => manifest.GetBlobs().Any(blob => blob.Digest == digest));

        public HashSet<string> GetReferencedBlobs() =>
            [
                .. state.GetAll<RegistryManifest>().SelectMany(m => m.GetBlobs()).Select(blob => blob.Digest),
                .. state.GetAll<StoredProjectTree>().SelectMany(tree => tree.GetBlobs()),
            ];

        /// <summary>Returns the stacks that run each manifest, or that can roll back to it, by its identity.</summary>
        public ILookup<string, string> GetManifestUsers()
        {
            var byId = state
                .GetAll<RegistryManifest>()
                .SelectMany(manifest => manifest.GetImageIds(), (manifest, id) => (Id: id, Manifest: manifest))
                .ToLookup(image => image.Id, RegistryManifest? (image) => image.Manifest);
            var ofServices =
                from service in state.Services
                from revision in state.GetRevisions(service.Id)
                from image in GetPinnedImages(revision.Container, revision.ImageIdentity)
                select (image, service.Stack);
            var ofStacks =
                from stack in state.Stacks
                where !stack.IsRemoved
                from revision in state.GetRevisions(stack.Name)
                from service in revision.Services
                from image in GetPinnedImages(service.Container)
                select (image, Stack: stack.Name);
            return (
                from use in ofServices.Concat(ofStacks).Distinct()
                from manifest in ImageReferenceParser.IsId(use.image)
                    ? byId[use.image]
                    : [state.FindRegistryImage(use.image)]
                where manifest is not null
                select (Identity: manifest.GetIdentity(), use.Stack)
            )
                .Distinct()
                .ToLookup(use => use.Identity, use => use.Stack);
        }
    }

    /// <summary>Returns the references or IDs by which nodes ask for the images of a container.</summary>
    /// <param name="identity">The image that a service revision has on record, if any.</param>
    public static IEnumerable<string> GetPinnedImages(ContainerSpec container, string? identity = null) =>
        container.GetAuxiliaryImages().Prepend(identity ?? container.GetImage().Identity ?? container.Image);
}
