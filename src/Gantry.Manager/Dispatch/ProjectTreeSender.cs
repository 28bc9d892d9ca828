using System.Text;
using Gantry.Manager.BlobStorage;
using Gantry.Model.Ids;
using Gantry.Store;
using Gantry.Wire;

namespace Gantry.Manager.Dispatch;

/// <summary>Gives a node the project files that its tasks mount. See <see cref="ImageTransferRequest.FilesOfStack"/>.</summary>
internal sealed class ProjectTreeSender(Snapshot state, BlobStore blobs, Stream receiver)
{
    public async Task SendAsync(NodeId node, string stack, string digest, CancellationToken ct)
    {
        if (!IsNeeded(node, stack, digest))
        {
            await receiver.WriteMessageAsync(ImageOffer.FromProblem("No task of this node mounts them."), ct);
            return;
        }

        var packs = await ChunkPacks.OpenAsync(blobs, state.FindTree(stack, digest)?.Packs ?? [], ct);
        if (
            await blobs.ReadTreeAsync(digest, ct) is not { } tree
            || tree.GetChunks().Any(chunk => packs.FindPack(chunk) is null)
        )
        {
            await receiver.WriteMessageAsync(
                ImageOffer.FromProblem(
                    "They are missing or damaged on the leading manager. Deploy the stack again from its folder."
                ),
                ct
            );
            return;
        }

        await receiver.WriteMessageAsync(new ImageOffer(digest, Bytes: 0, []), ct);
        await receiver.WriteFrameAsync(
            (state.FindTree(stack, digest)?.MarkTracked(tree) ?? tree).ToBytesWithTracking(),
            ct
        );

        // The packs also have the files of other services.
        var wanted = Encoding.ASCII.GetString(await receiver.ReadFrameAsync(ct)).Split('\n');
        foreach (var chunk in wanted.Intersect(tree.GetChunks()))
            await receiver.WriteFrameAsync(await packs.ReadAsync(chunk, ct), ct);
    }

    // To merge into a volume, a node also needs the tree that it delivered before.
    private bool IsNeeded(NodeId node, string stack, string digest)
    {
        var volumes = state
            .GetStoredMounts(stack)
            .Where(mount => mount.IsProjectVolume() && mount.GetTrees().Contains(digest))
            .Select(mount => mount.Source)
            .ToHashSet();
        return state
            .GetTasksOnNode(node)
            .Where(task => task.HoldsResources && task.Stack == stack)
            .SelectMany(task => AssignedTaskMapper.CreateTask(state, task)?.Container.Mounts ?? [])
            .Any(mount => mount.Tree == digest || volumes.Contains(mount.Source));
    }
}
