using Gantry.Manager.State;
using Gantry.Manager.Transport;
using Gantry.Model.Api;
using Gantry.Model.Nodes;
using Gantry.Model.Services;

namespace Gantry.Manager.Features.Images;

/// <summary>Defines the watchable lists for images, and the changes that affect them.</summary>
internal static class ImageLists
{
    public static WatchableList<ImageItem> Create() =>
        new(
            ImageItemMapper.GetAll,
            GetId,
            (state, id) => ImageItemMapper.GetAll(state).FirstOrDefault(i => GetId(i) == id),
            (state, change) =>
                change
                    is ObjectChange.Of<Service>
                        or ObjectChange.Of<ServiceRevision>
                        or ObjectChange.Of<ImageInventory>
                    ? GetPreviousIds(change).Concat(ImageItemMapper.GetAll(state).Select(GetId))
                    : [],
            ApiJsonContext.Default.ListResponseImageItem,
            ApiJsonContext.Default.WatchEventImageItem
        )
        {
            PartFor = (state, item, caller) =>
                state
                    .Services.Where(s => item.UsedBy.Contains(s.FullName) && caller.CanSee(s.Stack))
                    .Select(s => s.FullName)
                    .ToList()
                    is { Count: > 0 } users
                    ? item with
                    {
                        UsedBy = users,
                    }
                    : null,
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
            _ => [],
        };
}
