using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.BlobStorage;

/// <summary>Tells where an image can be had. Pure. See decision 0094.</summary>
internal static class ImageOriginQueries
{
    extension(Snapshot state)
    {
        /// <summary>Lists the copies of an image on all nodes, whatever their state.</summary>
        /// <param name="image">A reference or an ID.</param>
        public List<NodeImage> ListCopies(string image) =>
            [.. state.Images.Select(inventory => inventory.Find(image)).OfType<NodeImage>()];

        /// <summary>Whether neither the cluster's registry nor a node has the image, as far as nodes have reported.</summary>
        public bool IsLost(string id) =>
            state.Images.Any() && state.ListCopies(id) is [] && state.FindRegistryImage(id) is null;

        /// <summary>Whether the image was sent or built, so that no other registry is asked for it, and backups have it.</summary>
        /// <param name="image">A reference or an ID.</param>
        public bool IsFromNoRegistry(string image)
        {
            var copies = state.ListCopies(image);
            var isKnown = copies.Count > 0 || ImageReferenceParser.IsId(image);
            return isKnown && !copies.Exists(copy => copy.IsFromRegistry());
        }
    }
}
