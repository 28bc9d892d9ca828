using Gantry.Model.Volumes;
using Gantry.Worker.Docker;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>
/// Keeps a stale copy under another name before a move or a restore takes its place. After the loss of the home, it may
/// be the newest data that is left.
/// </summary>
internal sealed class StaleCopyPreserver(NodeVolumeProvisioner volumes, TimeProvider time)
{
    /// <summary>
    /// Moves the files of a volume into a new one. The volume is then empty, and marked as incomplete.
    /// </summary>
    /// <returns>A message that says where the files are. Null if there were none.</returns>
    /// <exception cref="EngineException">The new volume cannot be created.</exception>
    /// <exception cref="IOException">The files cannot be moved.</exception>
    public async Task<string?> SetAsideAsync(VolumeDetails volume, string? stack, CancellationToken ct)
    {
        var path = VolumeFolder.GetPlain(volume).DataPath;
        var aside =
            Directory.Exists(path) && Directory.EnumerateFileSystemEntries(path).Any()
                ? await CreateAsideAsync(volume.Name, stack, VolumeFolder.GetPlain(volume).ReadMarker()?.Lineage, ct)
                : null;
        volumes.Markers.Write(volume, _ => new VolumeCopy(volume.Name, 0, VolumeCopyState.Incomplete));
        if (aside is null)
            return null;
        LibC.Check(LibC.Rename(path, VolumeFolder.GetPlain(aside).DataPath), "rename", path);
        Directory.CreateDirectory(path);
        return Describe(volume.Name, aside);
    }

    /// <summary>Like <see cref="SetAsideAsync"/>, and then makes a folder of the same disk the data of the volume.</summary>
    public async Task<string?> ReplaceAsync(VolumeDetails volume, string? stack, string folder, CancellationToken ct)
    {
        var note = await SetAsideAsync(volume, stack, ct);
        LibC.Check(LibC.Rename(folder, VolumeFolder.GetPlain(volume).DataPath), "rename", folder);
        return note;
    }

    /// <summary>Creates the empty volume that takes replaced data.</summary>
    /// <param name="lineage">That of the data; null if it is unknown, or only a part of a volume.</param>
    public async Task<VolumeDetails> CreateAsideAsync(
        string volume,
        string? stack,
        string? lineage,
        CancellationToken ct
    )
    {
        var now = time.GetUtcNow();
        while (await volumes.FindAsync(SetAsideVolumeName.Create(volume, now), ct) is not null)
            now = now.AddMilliseconds(1);
        var spec = new VolumeSpec(SetAsideVolumeName.Create(volume, now)) { Stack = stack };
        var aside = await volumes.CreateAsync(spec, mustBePlain: false, ct);
        // Not stale, because a service may mount it under this name.
        volumes.Markers.Write(aside, _ => new VolumeCopy(aside.Name, 0, VolumeCopyState.Current) { Lineage = lineage });
        return aside;
    }

    public static string Describe(string volume, VolumeDetails aside) =>
        $"The data that {volume} had on this node is kept as the copy {aside.Name}. "
        + $"To return to it, run 'gantry volume use {volume} --copy {aside.Name}'. Remove it with: gantry volume rm {aside.Name}";
}
