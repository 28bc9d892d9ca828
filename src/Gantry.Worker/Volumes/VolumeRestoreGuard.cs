using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Keeps a restore from replacing files under a running container, and from deleting a stale copy.</summary>
internal sealed class VolumeRestoreGuard(NodeVolumeProvisioner volumes, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Returns when the files of the volume may be replaced.</summary>
    /// <param name="stopsTasks">
    /// Whether to request that tasks using the volume are stopped, instead of refusing the restore.
    /// </param>
    /// <returns>A message that says where a stale copy was put. Null if there was none.</returns>
    /// <exception cref="InvalidDataException">The volume is in use, or its stale copy cannot be kept.</exception>
    public async Task<string?> PrepareAsync(
        VolumeDetails volume,
        VolumeSpec spec,
        bool stopsTasks,
        CancellationToken ct
    )
    {
        var folder = VolumeFolder.Find(volume);
        var marker = folder?.ReadMarker();
        var mustPreserve = VolumeCopyRules.MustPreserve(spec, marker);
        if (stopsTasks && !mustPreserve && marker is not null)
            await StopTasksAsync(volume, marker, ct);
        else
            await volumes.ThrowIfUsedAsync(volume.Name, allowsTasks: false, ct);

        if (!mustPreserve)
            return null;
        return folder is { HasPlainData: true }
            ? await new StaleCopyPreserver(volumes, time).SetAsideAsync(volume, spec.Stack, ct)
            : throw new InvalidDataException(
                "It has a stale copy that Gantry cannot keep under another name. Save that copy with "
                    + $"'gantry volume backup {volume.Name} FILE --node NODE', and remove it with 'gantry volume rm {volume.Name} --node NODE'."
            );
    }

    // The manager stops the tasks on an incomplete copy, and their successors wait until it is complete.
    private async Task StopTasksAsync(VolumeDetails volume, VolumeCopy marker, CancellationToken ct)
    {
        volumes.Markers.Write(volume, _ => marker with { State = VolumeCopyState.Incomplete });
        volumes.RequestReport();
        try
        {
            var started = time.GetTimestamp();
            while ((await volumes.ListRunningUsersAsync(volume.Name, ct)).Count > 0)
            {
                await volumes.ThrowIfUsedAsync(
                    volume.Name,
                    allowsTasks: time.GetElapsedTime(started) < StopTimeout,
                    ct
                );
                await Task.Delay(PollInterval, time, ct);
            }
        }
        catch
        {
            volumes.Markers.Write(volume, _ => marker);
            throw;
        }
    }
}
