using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Keeps a restore from replacing files under a running container.</summary>
internal sealed class VolumeRestoreGuard(NodeVolumeProvisioner volumes, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromMinutes(10);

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
