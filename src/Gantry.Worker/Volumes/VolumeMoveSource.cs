using Gantry.Model.Faults;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>
/// Sends a volume that moves away from this node, see <see cref="VolumeCopyPass"/>. It only reads the volume.
/// </summary>
internal sealed class VolumeMoveSource(IEngine engine, NodeVolumeProvisioner volumes, TimeProvider time)
{
    public async Task RunAsync(string volume, Stream stream, CancellationToken ct)
    {
        var problem = await volumes.Transfers.TryRunAsync(volume, async () =>
        {
            var found = await engine.Volumes.InspectAsync(volume, ct);
            if (volumes.FindProblem(found) is { } unusable)
                throw new InvalidDataException(unusable);
            await volumes.ThrowIfUsedAsync(volume, allowsTasks: true, ct);
            using var root = VolumeFolder.GetPlain(found).OpenData();
            var sender = new FolderSyncSender(root, time);
            for (var isFinal = false; !isFinal; )
            {
                await stream.WriteMessageAsync(new VolumeOperationResult(), ct);
                isFinal = (await stream.ReadMessageAsync<VolumeCopyPass>(ct)).IsFinal;
                await SendPassAsync(volume, sender, isFinal, stream, ct);
            }
        });
        await stream.WriteMessageAsync(new VolumeOperationResult(problem), ct);
    }

    private async Task SendPassAsync(
        string volume,
        FolderSyncSender sender,
        bool isFinal,
        Stream stream,
        CancellationToken ct
    )
    {
        var blocks = new ChunkedStreamWriter(stream);
        try
        {
            Failpoint.Hit(isFinal ? "move.source-final" : "move.source-copy");
            if (isFinal)
                await volumes.ThrowIfUsedAsync(volume, allowsTasks: false, ct);
            await BlockingStream.RunAsync(
                blocks,
                blocking => sender.SendPass(new BinaryWriter(blocking), isFinal, ct),
                ct
            );
            if (isFinal)
                await volumes.ThrowIfUsedAsync(volume, allowsTasks: false, ct);
        }
        finally
        {
            // End the blocks even after a failure, whose reason follows the blocks.
            await blocks.EndAsync(ct);
        }
    }
}
