using Gantry.Manager.BlobStorage;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Images;

/// <summary>Converts images to their API representation. Pure.</summary>
internal static class ImageItemMapper
{
    /// <summary>The images that services run, then the others in the cluster's registry, then the others that nodes have.</summary>
    public static IEnumerable<ImageItem> GetAll(Snapshot state)
    {
        var onNodes = (
            from inventory in state.Images
            let node = state.Find(inventory.NodeId)
            where node is not null
            from image in inventory.Images
            select (node.Name, Image: image)
        ).ToList();
        var used = GetUsedImages(state)
            .Select(i =>
                state.FindRegistryImage(i.Identity ?? i.Reference) is { } manifest
                    ? WithRegistry(state, i, manifest, onNodes)
                    : WithNodes(
                        i,
                        onNodes.FindAll(n => n.Image.Is(ImageReferenceParser.ToFamiliarName(i.Identity ?? i.Reference)))
                    )
            )
            .ToList();
        var stored =
            from manifest in state.GetAll<RegistryManifest>()
            from name in manifest.GetNames()
            where
                !used.Exists(u =>
                    ImageReferenceParser.WithTag(u.Reference) == name
                    && state.FindRegistryImage(u.Identity ?? name) == manifest
                )
            orderby name
            select WithRegistry(
                state,
                new ImageItem(name, manifest.GetIdentity(), IsLocal: false, []),
                manifest,
                onNodes
            );
        var others =
            from onNode in onNodes
            from tag in onNode.Image.Tags
            where !ClusterRegistry.Contains(tag)
            group onNode by (tag, onNode.Image.Id) into same
            let image = same.First().Image
            where !used.Exists(u => image.Is(ImageReferenceParser.ToFamiliarName(u.Identity ?? u.Reference)))
            orderby same.Key
            select WithNodes(new ImageItem(same.Key.tag, image.Identity, image.Digests.Count == 0, []), [.. same]);
        return used.Concat(stored).Concat(others);
    }

    // Depending on its image store, an engine uses the digest of the configuration or of the manifest as the ID.
    private static ImageItem WithRegistry(
        Snapshot state,
        ImageItem item,
        RegistryManifest manifest,
        List<(string Name, NodeImage Image)> onNodes
    )
    {
        var ids = state.Expand(manifest).SelectMany(m => m.GetImageIds().Append(m.Descriptor.Digest)).ToList();
        return WithNodes(item, onNodes.FindAll(n => ids.Contains(n.Image.Id))) with
        {
            Bytes = state.GetStoredSize(manifest),
            IsLocal = false,
            IsInRegistry = true,
        };
    }

    private static ImageItem WithNodes(ImageItem item, List<(string Name, NodeImage Image)> onNodes) =>
        item with
        {
            Bytes = onNodes.Count > 0 ? onNodes[0].Image.Bytes : 0,
            Nodes = [.. onNodes.Select(n => n.Name).Distinct().Order(StringComparer.Ordinal)],
        };

    // A service that has not run yet, such as a scheduled job, is listed with the others of its tag, if they agree.
    private static IEnumerable<ImageItem> GetUsedImages(Snapshot state) =>
        from service in state.Services
        where !service.IsRemoved
        group (Service: service, Revision: state.FindRevision(service.Id, service.Revision)) by service
            .Spec
            .Container
            .Image into ofTag
        let known = ofTag
            .Where(u => !u.Service.FileSpec.ImageByName)
            .Select(u => u.Revision?.ImageIdentity)
            .OfType<string>()
            .Distinct()
            .ToList()
        from user in ofTag
        let identity = user.Service.FileSpec.ImageByName
            ? null
            : user.Revision?.ImageIdentity ?? (known is [var only] ? only : null)
        group (service: user.Service, revision: user.Revision) by (Image: ofTag.Key, identity) into image
        orderby image.Key.Image, image.Key.identity
        select new ImageItem(
            image.Key.Image,
            image.Key.identity,
            image.Key.identity is not null
                && image.Any(i => i.revision is { IsLocalImage: true } or { Container.BuiltImage: not null }),
            [.. image.Select(i => i.service.FullName).Order(StringComparer.Ordinal)]
        );
}
