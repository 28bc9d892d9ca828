using Gantry.Model.Faults;
using Gantry.Model.Volumes;
using Gantry.Model.Wire;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Receives a volume that moves to this node, see <see cref="VolumeCopyPass"/>.</summary>
/// <remarks>
/// The data goes into a staging volume, and gets its real name only when it is complete and verified. It is a stale
/// copy then, until the manager makes this node the home.
/// </remarks>
internal sealed class VolumeMoveTarget(IEngine engine, NodeVolumeProvisioner volumes, TimeProvider time)
{
    /// <summary>The label that marks a staging volume. Its value is the cluster ID.</summary>
    public const string StagingLabel = "dev.gantry.incoming";

    private const string StagingPrefix = "gantry-incoming.";

    /// <param name="requiredBytes">Disk space that the copy takes.</param>
    public async Task RunAsync(VolumeSpec spec, long requiredBytes, Stream stream, CancellationToken ct)
    {
        string? warning = null;
        string? leftover = null;
        var problem = await volumes.Transfers.TryRunAsync(spec.Name, async () =>
        {
            await FindReplaceableAsync(spec.Name, ct);
            await RemoveStagingAsync(engine, spec.Name, ct);
            try
            {
                var request = new CreateVolumeRequest(StagingPrefix + spec.Name)
                {
                    Labels = new Dictionary<string, string> { [StagingLabel] = volumes.ClusterId },
                };
                var staging = VolumeFolder.GetPlain(await engine.Volumes.CreateAsync(request, ct));
                await ReceiveAsync(staging, requiredBytes, stream, ct);
                Failpoint.Hit("move.target-verified");
                warning = await InstallAsync(spec, staging, ct);
                Failpoint.Hit("move.target-installed");
            }
            finally
            {
                leftover = await TryRemoveStagingAsync(spec.Name);
            }
        });
        if (leftover is not null)
            problem = problem is null ? leftover : $"{problem.TrimEnd('.')}. {leftover}";
        await stream.WriteMessageAsync(new VolumeOperationResult(problem) { Warning = warning }, ct);

        // Closing the stream while the manager still writes could reset it before the reason has arrived.
        if (problem is not null)
            await stream.CopyToAsync(Stream.Null, ct);
    }

    /// <summary>Removes the partial copies of moves whose worker was killed.</summary>
    /// <exception cref="EngineException">The removal failed; retry later.</exception>
    public static async Task RemoveAbandonedAsync(IEngine engine, NodeVolumeProvisioner volumes, CancellationToken ct)
    {
        foreach (
            var staging in await engine.Volumes.ListAsync(
                EngineObjectFilter.FromLabel($"{StagingLabel}={volumes.ClusterId}"),
                ct
            )
        )
        {
            if (
                staging.Name.StartsWith(StagingPrefix, StringComparison.Ordinal)
                && staging.Name[StagingPrefix.Length..] is var volume
            )
                await volumes.Transfers.RunIfIdleAsync(volume, () => RemoveStagingAsync(engine, volume, ct));
        }
    }

    /// <returns>Why it failed, or null. An exception would hide why the move has failed.</returns>
    private async Task<string?> TryRemoveStagingAsync(string volume)
    {
        try
        {
            await RemoveStagingAsync(engine, volume, CancellationToken.None);
            return null;
        }
        catch (EngineException ex)
        {
            return $"The volume {StagingPrefix}{volume} remains on the target: {ex.Message}";
        }
    }

    private static async Task RemoveStagingAsync(IEngine engine, string volume, CancellationToken ct)
    {
        var staging = await engine.Volumes.ListAsync(EngineObjectFilter.FromLabel(StagingLabel), ct);
        if (staging.Any(v => v.Name == StagingPrefix + volume))
            await engine.Volumes.RemoveAsync(StagingPrefix + volume, force: false, ct);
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

    /// <returns>The earlier copy of the volume on this node; null if there is none.</returns>
    /// <exception cref="InvalidDataException">A volume of this name has another owner, or is in use.</exception>
    private async Task<VolumeDetails?> FindReplaceableAsync(string volume, CancellationToken ct)
    {
        if (await volumes.FindAsync(volume, ct) is not { } found)
            return null;
        if (!volumes.IsOurs(found) && VolumeFolder.GetPlain(found).ReadMarker() is not { Generation: > 0 })
            throw new InvalidDataException(
                $"It already has a volume {volume} that Gantry did not create. If its data is not needed, remove it on that node: docker volume rm {volume}"
            );
        if (await volumes.ListRunningUsersAsync(volume, ct) is { Count: > 0 } users)
            throw new InvalidDataException(
                $"Running containers use its stale copy of volume {volume}: {string.Join(", ", users.Select(u => u.Name))}. Stop them first."
            );
        return found;
    }

    /// <returns>A message that says where an earlier copy was put. Null if there was none.</returns>
    private async Task<string?> InstallAsync(VolumeSpec spec, VolumeFolder staging, CancellationToken ct)
    {
        var volume = await FindReplaceableAsync(spec.Name, ct)
            ?? await volumes.CreateAsync(spec, mustBePlain: false, ct);
        var note = await new StaleCopyPreserver(volumes, time).SetAsideAsync(volume, spec.Stack, ct);
        LibC.Check(LibC.Rename(staging.DataPath, VolumeFolder.GetPlain(volume).DataPath), "rename", staging.DataPath);

        // The engine cannot remove a volume without this folder.
        Directory.CreateDirectory(staging.DataPath);

        // Writing the marker flushes its folder, and with it the new name of the data.
        volumes.Markers.Write(volume, _ => new VolumeCopy(spec.Name, 0, VolumeCopyState.Stale));
        return note;
    }
}
