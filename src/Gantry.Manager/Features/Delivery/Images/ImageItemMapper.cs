using Gantry.Manager.BlobStorage;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Converts images to their API representation. Pure.</summary>
internal static class ImageItemMapper
{
    /// <summary>The images that services run, then the others in the cluster's registry, then the others that nodes have.</summary>
    public static IEnumerable<ImageItem> GetAll(Snapshot state)
    {
        var onNodes = ListOnNodes(state);
        var used = GetUsedImages(state).Select(item => WithLocations(state, item, onNodes)).ToList();
        return used.Concat(ListUnusedInRegistry(state, used, onNodes)).Concat(ListUnusedOnNodes(used, onNodes));
    }

    private static List<ImageOnNode> ListOnNodes(Snapshot state)
    {
        var onNodes = new List<ImageOnNode>();
        foreach (var inventory in state.Images)
        {
            if (state.Find(inventory.NodeId) is { } node)
                onNodes.AddRange(inventory.Images.Select(image => new ImageOnNode(node.Name, image)));
        }

        return onNodes;
    }

    private static IEnumerable<ImageItem> ListUnusedInRegistry(
        Snapshot state,
        List<ImageItem> used,
        List<ImageOnNode> onNodes
    )
    {
        var items = new List<ImageItem>();
        foreach (var manifest in state.GetAll<RegistryManifest>())
        {
            foreach (var name in manifest.GetNames())
            {
                var isUsed = used.Exists(item =>
                    ImageReferenceParser.WithTag(item.Reference) == name
                    && state.FindRegistryImage(item.Identity ?? name) == manifest
                );
                if (isUsed)
                    continue;
                var unused = new ImageItem(name, manifest.GetIdentity(), IsLocal: false, []);
                items.Add(WithRegistry(state, unused, manifest, onNodes));
            }
        }

        return items.OrderBy(item => item.Reference);
    }

    private static IEnumerable<ImageItem> ListUnusedOnNodes(List<ImageItem> used, List<ImageOnNode> onNodes)
    {
        var byTag = onNodes
            .SelectMany(onNode => onNode.Image.Tags, (onNode, tag) => (OnNode: onNode, Tag: tag))
            .Where(tagged => !ClusterRegistry.Contains(tagged.Tag) && !KeptImageName.Is(tagged.Tag))
            .GroupBy(
                tagged => (tagged.Tag, tagged.OnNode.Image.ContentId ?? tagged.OnNode.Image.Id),
                tagged => tagged.OnNode
            )
            .OrderBy(copies => copies.Key);
        foreach (var copies in byTag)
        {
            var image = copies.First().Image;
            if (used.Exists(item => Matches(image, item)))
                continue;
            var unused = new ImageItem(copies.Key.Tag, image.Identity, IsLocal: !image.IsFromRegistry(), []);
            yield return WithNodes(unused, [.. copies]);
        }
    }

    private static bool Matches(NodeImage image, ImageItem item) =>
        image.Is(ImageReferenceParser.ToFamiliarName(item.Identity ?? item.Reference));

    private static ImageItem WithLocations(Snapshot state, ImageItem item, List<ImageOnNode> onNodes)
    {
        if (state.FindRegistryImage(item.Identity ?? item.Reference) is { } manifest)
            return WithRegistry(state, item, manifest, onNodes);
        return WithNodes(item, onNodes.FindAll(onNode => Matches(onNode.Image, item)));
    }

    private static ImageItem WithRegistry(
        Snapshot state,
        ImageItem item,
        RegistryManifest manifest,
        List<ImageOnNode> onNodes
    )
    {
        var ids = state.Expand(manifest).SelectMany(m => m.GetImageIds().Append(m.Descriptor.Digest)).ToList();
        return WithNodes(item, onNodes.FindAll(n => ids.Exists(n.Image.Is))) with
        {
            Bytes = state.GetStoredSize(manifest),
            IsLocal = false,
            IsInRegistry = true,
        };
    }

    private static ImageItem WithNodes(ImageItem item, List<ImageOnNode> onNodes) =>
        item with
        {
            Bytes = onNodes.Count > 0 ? onNodes[0].Image.Bytes : 0,
            BuiltAt = onNodes.Where(n => n.IsBuiltAs(item.Reference)).Max(n => n.Image.CreatedAt),
            Nodes = [.. onNodes.Select(n => n.Node).Distinct().Order(StringComparer.Ordinal)],
        };

    private static IEnumerable<ImageItem> GetUsedImages(Snapshot state) =>
        state
            .Services.Where(service => !service.IsRemoved)
            .Select(service => new ImageUser(service, state.FindRevision(service.Id, service.Revision)))
            .GroupBy(user => user.Service.Spec.Container.Image)
            .SelectMany(users => ListVersions(users.Key, [.. users]))
            .OrderBy(item => item.Reference)
            .ThenBy(item => item.Identity);

    private static IEnumerable<ImageItem> ListVersions(string tag, List<ImageUser> users)
    {
        // A service that has not run yet, such as a scheduled job, is listed with the others of its tag, if they agree.
        var known = users.Select(user => user.GetIdentity(fallback: null)).OfType<string>().Distinct().ToList();
        var common = known.Count == 1 ? known[0] : null;
        foreach (var version in users.GroupBy(user => user.GetIdentity(common)))
        {
            var isLocal = version.Key is not null && version.Any(user => user.HasLocalImage);
            var names = version.Select(user => user.Service.FullName).Order(StringComparer.Ordinal);
            yield return new ImageItem(tag, version.Key, isLocal, [.. names]);
        }
    }

    private sealed record ImageOnNode(string Node, NodeImage Image)
    {
        public bool IsBuiltAs(string name) =>
            Image.Origin == ImageOrigin.Built && Image.Is(ImageReferenceParser.ToFamiliarName(name));
    }

    private sealed record ImageUser(Service Service, ServiceRevision? Revision)
    {
        public bool HasLocalImage => Revision is { IsLocalImage: true } or { Container.BuiltImage: not null };

        /// <returns>Null if the service runs whatever has the name on each node.</returns>
        public string? GetIdentity(string? fallback) =>
            Service.FileSpec.ImageByName ? null : Revision?.ImageIdentity ?? fallback;
    }
}
