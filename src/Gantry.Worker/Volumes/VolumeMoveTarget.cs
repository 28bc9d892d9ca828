using Gantry.Host.Processes;
using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Receives a volume that moves to this node, see <see cref="VolumeCopyPass"/>.</summary>
/// <remarks>
/// The data goes into a staging volume, and gets its real name only when it is complete and verified. It is a stale
/// copy then, until the manager makes this node the home.
/// </remarks>
internal sealed class VolumeMoveTarget(IEngine engine, NodeVolumeProvisioner volumes, TimeProvider time)
{
    /// <param name="requiredBytes">Disk space that the copy takes.</param>
    public async Task RunAsync(VolumeSpec spec, long requiredBytes, Stream stream, CancellationToken ct)
    {
        string? warning = null;
        var (staging, installer) = (
            new StagingVolume(engine, volumes, spec.Name),
            new StaleCopyInstaller(volumes, time)
        );
        string? leftover = null;
        var problem = await volumes.Transfers.TryRunAsync(spec.Name, async () =>
        {
            await installer.FindReplaceableAsync(spec.Name, ct);
            try
            {
                var folder = VolumeFolder.GetPlain(await staging.CreateAsync(ct));
                await ReceiveAsync(folder, requiredBytes, stream, ct);
                Failpoint.Hit("move.target-verified");
                warning = await installer.InstallAsync(spec, folder, ct);
                Failpoint.Hit("move.target-installed");
            }
            finally
            {
                leftover = await staging.TryRemoveAsync();
            }
        });
        if (leftover is not null)
            problem = problem is null ? leftover : $"{problem.TrimEnd('.')}. {leftover}";
        await stream.WriteMessageAsync(new VolumeOperationResult(problem) { Warning = warning }, ct);

        // Closing the stream while the manager still writes could reset it before the reason has arrived.
        if (problem is not null)
            await stream.CopyToAsync(Stream.Null, ct);
    }

    private static async Task ReceiveAsync(
        VolumeFolder staging,
        long requiredBytes,
        Stream stream,
        CancellationToken ct
    )
    {
        if (new DriveInfo(staging.DataPath).AvailableFreeSpace is var free && free < requiredBytes)
            throw new IOException(
                $"The volume needs {requiredBytes >> 20} MiB of disk space, but only {free >> 20} MiB are free."
            );
        using var root = staging.OpenData();
        using var receiver = new FolderSyncReceiver(root);
        for (var isComplete = false; !isComplete; )
        {
            await stream.WriteMessageAsync(new VolumeOperationResult(), ct);
            var blocks = new ChunkedStreamReader(stream);
            isComplete = await BlockingStream.RunAsync(
                blocks,
                blocking =>
                {
                    var isVerified = receiver.ReceivePass(new BinaryReader(blocking), ct);
                    root.FlushFileSystem();
                    return isVerified;
                },
                ct
            );
            await blocks.CopyToAsync(Stream.Null, ct);
            Failpoint.Hit("move.target-copy");
        }
    }
}
