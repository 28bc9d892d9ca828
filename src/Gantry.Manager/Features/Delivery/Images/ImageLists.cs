using Gantry.Manager.BlobStorage;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Images;
using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Defines the watchable lists for images, and the changes that affect them.</summary>
internal static class ImageLists
{
    public static WatchableList<ImageItem> Create(BlobStore blobs) =>
        new(
            state => ImageItemMapper.GetAll(state).Select(item => CheckLayers(state, item, blobs)),
            GetId,
            (state, id) =>
                ImageItemMapper
                    .GetAll(state)
                    .Where(i => GetId(i) == id)
                    .Select(item => CheckLayers(state, item, blobs))
                    .FirstOrDefault(),
            (state, change) =>
                change
                    is ObjectChange.Of<Service>
                        or ObjectChange.Of<ServiceRevision>
                        or ObjectChange.Of<ImageInventory>
                        or ObjectChange.Of<RegistryManifest>
                    ? GetPreviousIds(change).Concat(ImageItemMapper.GetAll(state).Select(GetId))
                    : []
        )
        {
            PartFor = (state, item, caller) =>
                state
                    .Services.Where(s => item.UsedBy.Contains(s.FullName) && caller.CanSee(s.Stack))
                    .Select(s => s.FullName)
                    .ToList()
                    is var users
                && (
                    users.Count > 0
                    || (
                        ClusterRegistry.Contains(item.Reference)
                        && caller.CanPull(ClusterRegistry.Parse(item.Reference).Repository)
                    )
                )
                    ? item with
                    {
                        UsedBy = users,
                    }
                    : null,
        };

    private static ImageItem CheckLayers(Snapshot state, ImageItem item, BlobStore blobs) =>
        item with
        {
            IsIncomplete = item.IsInRegistry && state.IsIncomplete(item.Identity ?? item.Reference, blobs.Contains),
        };

    private static string GetId(ImageItem image) =>
        image.Identity is null ? image.Reference : $"{image.Reference} {image.Identity}";

    private static IEnumerable<string> GetPreviousIds(ObjectChange change) =>
        change switch
        {
            ObjectChange.Of<Service> { Old: { } old } => [old.Spec.Container.Image],
            ObjectChange.Of<ImageInventory> { Old: { } old } => old.Images.SelectMany(i =>
                i.Tags.Select(t => $"{t} {i.Identity}")
            ),
            ObjectChange.Of<RegistryManifest> { Old: { } old } => old.GetNames()
                .Select(name => $"{name} {old.GetIdentity()}"),
            _ => [],
        };
}
