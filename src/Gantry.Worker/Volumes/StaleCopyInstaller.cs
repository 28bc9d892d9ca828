using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Wire;

namespace Gantry.Worker.Volumes;

/// <summary>Gives data from another node its real name. It is a stale copy then, until the manager makes it the home.</summary>
internal sealed class StaleCopyInstaller(NodeVolumeProvisioner volumes, TimeProvider time)
{
    /// <returns>The earlier copy of the volume on this node; null if there is none.</returns>
    /// <exception cref="InvalidDataException">A volume of this name has another owner, or is in use.</exception>
    public async Task<VolumeDetails?> FindReplaceableAsync(string volume, CancellationToken ct)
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

    /// <param name="source">Is empty afterwards.</param>
    /// <returns>A message that says where an earlier copy was put. Null if there was none.</returns>
    public async Task<string?> InstallAsync(VolumeSpec spec, VolumeFolder source, CancellationToken ct)
    {
        var volume = await FindReplaceableAsync(spec.Name, ct)
            ?? await volumes.CreateAsync(spec, mustBePlain: false, ct);
        var note = await new StaleCopyPreserver(volumes, time).ReplaceAsync(volume, spec.Stack, source.DataPath, ct);
        Finish(volume, source);
        return note;
    }

    /// <summary>The last step of <see cref="InstallAsync"/>, after the files were moved.</summary>
    public void Finish(VolumeDetails volume, VolumeFolder source)
    {
        // The engine cannot remove a volume without this folder.
        Directory.CreateDirectory(source.DataPath);

        // Writing the marker flushes its folder, and with it the new name of the data.
        volumes.Markers.Write(volume, _ => new VolumeCopy(volume.Name, 0, VolumeCopyState.Stale));
    }
}
