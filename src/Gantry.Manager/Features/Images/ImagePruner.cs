using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Model.Wire;

namespace Gantry.Manager.Features.Images;

/// <summary>Removes the unused images of all nodes and of the cluster's registry. Safe to repeat.</summary>
internal sealed class ImagePruner(
    StateStore store,
    NodeClient nodeClient,
    TimeProvider time,
    RemoveManifestOperation registry
)
{
    /// <summary>Prunes, and records an event for each node that removed an image.</summary>
    public async Task<ImagePruneResponse> PruneAsync(Actor actor, bool isDryRun, CancellationToken ct)
    {
        // Ignore cancellation, so that removals are recorded even if the client disconnects.
        var results = await nodeClient.CallAllAsync(
            new NodeCommand.PruneImages(isDryRun),
            isDryRun ? ct : CancellationToken.None
        );
        foreach (var (node, images) in results.Answers.Where(r => !isDryRun && r.Answer.Count > 0))
        {
            var message =
                $"{actor} removed unused images from node {node.Name}: {string.Join(", ", images.Select(i => i.Name))}.";
            var pruned = actor.CreateEvent(time.GetUtcNow(), EventType.ImagePruned, message) with { NodeId = node.Id };
            await store.UpdateAsync(tx => tx.AddEvent(pruned), CancellationToken.None);
        }

        return new ImagePruneResponse(
            [
                .. results.Answers.SelectMany(r => r.Answer.Select(i => i with { Node = r.Node.Name })),
                .. await registry.PruneAsync(actor, isDryRun, ct),
            ],
            results.Missing
        );
    }
}
