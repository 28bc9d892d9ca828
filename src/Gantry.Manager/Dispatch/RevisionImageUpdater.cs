using Gantry.Model.Nodes;
using Gantry.Model.Services;
using Gantry.Store;

namespace Gantry.Manager.Dispatch;

/// <summary>
/// Gives content IDs to the revisions that were stored with a hash of one engine's view of their image. Only a node that
/// has the image can tell its content, so no migration of the store can. No container is replaced.
/// </summary>
internal static class RevisionImageUpdater
{
    public static void Apply(Transaction tx, ImageInventory inventory)
    {
        var revisions = tx.State.Services.SelectMany(service => tx.State.GetRevisions(service.Id));
        foreach (var revision in revisions.Where(HasEngineHash).ToList())
        {
            if (inventory.Find(revision.ImageIdentity!) is not { ContentId: { } content } image)
                continue;
            var updated = revision with { ImageContent = content };

            // containerd's image store lists a digest also for an image that no registry has.
            var isPinnedToNoRegistry = revision.PinnedImage is not null && !image.IsFromRegistry();
            tx.Put(isPinnedToNoRegistry ? updated with { PinnedImage = content, IsLocalImage = true } : updated);
        }
    }

    private static bool HasEngineHash(ServiceRevision revision) =>
        revision is { ImageIdentity: not null, ImageContent: { } content } && !ImageReferenceParser.IsId(content);
}
