using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>Measures the copies that no task uses, and removes those that have expired. See decision 0069.</summary>
internal sealed class KeptCopyInspector(NodeVolumeProvisioner volumes)
{
    /// <inheritdoc cref="NodeCommand.MeasureKeptCopy"/>
    public async Task MeasureAsync(NodeCommand.MeasureKeptCopy command, CancellationToken ct)
    {
        if (await volumes.FindAsync(command.Name, ct) is not { } volume)
            return;
        // The transfer lock would make a user's command fail. If one replaces the files meanwhile, the copy never expires.
        var kept = await MeasureAsync(volume, command.Now, ct);
        volumes.Markers.Write(volume, marker =>
            (marker ?? new VolumeCopy(volume.Name, 0, VolumeCopyState.Current)) with
            {
                Kept = kept,
            }
        );
        volumes.RequestReport();
    }

    /// <inheritdoc cref="NodeCommand.ExpireKeptCopy"/>
    public Task<bool> ExpireAsync(NodeCommand.ExpireKeptCopy command, CancellationToken ct) =>
        volumes.Transfers.RunAsync([command.Name], async () =>
        {
            if (await volumes.FindAsync(command.Name, ct) is not { } volume)
                return false;
            var isUnchanged =
                (await MeasureAsync(volume, command.Expected.Since, ct)).Digest == command.Expected.Digest;
            // A user may have made it the home since the manager decided.
            if (VolumeFolder.Find(volume)?.ReadMarker()?.Kept != command.Expected)
                return false;
            if (isUnchanged && volumes.IsOurs(volume))
            {
                await volumes.RemoveUnusedAsync(volume.Name, ct);
                return true;
            }

            volumes.Markers.Write(volume, marker => marker! with { Lineage = null, Kept = null });
            volumes.RequestReport();
            return false;
        });

    private static async Task<KeptCopy> MeasureAsync(VolumeDetails volume, DateTimeOffset since, CancellationToken ct)
    {
        if (VolumeFolder.Find(volume) is not { HasPlainData: true } folder)
            return new KeptCopy(since);
        using var root = folder.OpenData();
        return await BlockingStream.RunAsync(
            Stream.Null,
            _ =>
            {
                var usage = VolumeInspector.Inspect(volume, isMeasured: true, ct);
                return new KeptCopy(since, usage.Bytes, $"{FolderDigest.Compute(root, ct):x32}", usage.ModifiedAt);
            },
            ct
        );
    }
}
