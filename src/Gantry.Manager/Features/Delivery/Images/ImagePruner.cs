using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Features.Delivery.Images;

/// <summary>Removes the unused images of all nodes and of the cluster's registry. Safe to repeat.</summary>
internal sealed class ImagePruner(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    RemoveManifestOperation registry
)
{
    public static ChangeReview Review(ImagePruneResponse pruned)
    {
        var missing =
            pruned.Missing.Count == 0
                ? null
                : $"No response from {string.Join(", ", pruned.Missing)}: images on these nodes are not included.";
        return pruned.Items.Count == 0
            ? ChangeReview.Harmless(
                "Nothing to remove: every image is in use, kept for a rollback, tagged in the registry, or was not put there by Gantry.",
                missing
            )
            : ChangeReview.Disruptive([
                .. pruned.Items.Select(image =>
                    $"{image.Name} ({ByteSizeFormatter.Format(image.Bytes)}) is removed from {image.Node}."
                ),
                missing,
            ]);
    }

    /// <summary>Prunes, and records an event for each node that removed an image.</summary>
    public async Task<ImagePruneResponse> PruneAsync(RequestContext call, CancellationToken ct)
    {
        // Ignore cancellation, so that removals are recorded even if the client disconnects.
        var results = await nodeClient.CallAllAsync(
            new NodeCommand.PruneImages(call.IsDryRun),
            call.IsDryRun ? ct : CancellationToken.None
        );
        foreach (var (node, images) in results.Answers.Where(r => !call.IsDryRun && r.Answer.Count > 0))
        {
            var message =
                $"{call.Actor} removed unused images from node {node.Name}: {string.Join(", ", images.Select(i => i.Name))}.";
            var pruned = call.Actor.CreateEvent(time.GetUtcNow(), EventType.ImagePruned, message) with
            {
                NodeId = node.Id,
            };
            await store.UpdateAsync(tx => tx.AddEvent(pruned), CancellationToken.None);
        }

        return new ImagePruneResponse(
            [
                .. results.Answers.SelectMany(r => r.Answer.Select(i => i with { Node = r.Node.Name })),
                .. await registry.PruneAsync(call, ct),
            ],
            results.Missing
        );
    }
}
