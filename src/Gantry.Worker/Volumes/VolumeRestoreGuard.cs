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
        if (stopsTasks && !mustPreserve)
            await StopTasksAsync([volume], ct);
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

    /// <summary>Marks the volumes as incomplete, so that the manager stops their tasks, and no new one starts.</summary>
    /// <returns>Takes the marks back.</returns>
    /// <exception cref="InvalidDataException">A container goes on using one. The volumes are as before.</exception>
    public async Task<Action> StopTasksAsync(IReadOnlyList<VolumeDetails> replaced, CancellationToken ct)
    {
        var markers = replaced.Select(volume => (volume, VolumeFolder.Find(volume)?.ReadMarker())).ToList();
        try
        {
            Mark(marker => marker with { State = VolumeCopyState.Incomplete });
            var started = time.GetTimestamp();
            foreach (var (volume, marker) in markers)
            {
                while ((await volumes.ListRunningUsersAsync(volume.Name, ct)).Count > 0)
                {
                    var isStopping = marker is not null && time.GetElapsedTime(started) < StopTimeout;
                    await volumes.ThrowIfUsedAsync(volume.Name, allowsTasks: isStopping, ct);
                    await Task.Delay(PollInterval, time, ct);
                }
            }

            return () => Mark(marker => marker);
        }
        catch
        {
            Mark(marker => marker);
            throw;
        }

        void Mark(Func<VolumeCopy, VolumeCopy> change)
        {
            foreach (var (volume, marker) in markers)
            {
                if (marker is not null)
                    volumes.Markers.Write(volume, _ => change(marker));
            }

            volumes.RequestReport();
        }
    }
}
