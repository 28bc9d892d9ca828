using Gantry.Manager.Changes;
using Gantry.Manager.NodeCalls;
using Gantry.Manager.State;
using Gantry.Model.Api;
using Gantry.Model.Events;
using Gantry.Wire;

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
