using Gantry.Host.Processes;
using Gantry.Model.Volumes;
using Gantry.Worker.Docker.Wire;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes;

/// <summary>
/// Replaces the data of volumes with folders that are complete on this node: the last step of every restore. The replaced data
/// becomes a kept copy. The caller must hold the transfer locks.
/// </summary>
internal sealed class VolumeInstaller(NodeVolumeProvisioner volumes, VolumeArchiver archiver, TimeProvider time)
{
    private readonly StaleCopyPreserver _preserver = new(volumes, time);

    /// <summary>Has the tasks of the volumes stopped, and creates the volumes that are missing.</summary>
    /// <param name="folders">The new data of each volume. A folder on the volume's disk is moved, not copied.</param>
    /// <param name="mustBePlain">See <see cref="Wire.NodeCommand.SendVolumes.MustBePlain"/>.</param>
    /// <returns>Notes for the user.</returns>
    /// <exception cref="InvalidDataException">A container goes on using a volume. Nothing was changed.</exception>
    public async Task<List<string>> InstallAsync(
        IReadOnlyList<VolumeSpec> specs,
        IReadOnlyList<string> folders,
        bool mustBePlain,
        CancellationToken ct
    )
    {
        var existing = await Task.WhenAll(specs.Select(spec => volumes.FindAsync(spec.Name, ct)));
        var replaced = existing.OfType<VolumeDetails>().ToList();
        if (mustBePlain)
            replaced.ForEach(volumes.RequirePlain);
        var release = await new VolumeRestoreGuard(volumes, time).StopTasksAsync(replaced, ct);

        // The tasks wait from here on, so the rest goes on even if the manager is lost.
        List<VolumeDetails> installed = [];
        List<string?> notes = [];
        try
        {
            foreach (var (spec, found, folder) in specs.Zip(existing, folders))
            {
                installed.Add(found ?? await volumes.CreateAsync(spec, mustBePlain, CancellationToken.None));
                notes.Add(await ReplaceAsync(installed[^1], spec, folder, CancellationToken.None));
                Failpoint.Hit("restore.replaced");
            }
        }
        catch when (replaced.TrueForAll(IsUnchanged))
        {
            release();
            throw;
        }

        foreach (var (spec, volume) in specs.Zip(installed))
            volumes.Markers.Write(volume, marker => VolumeCopyRules.GetRestoredMarker(spec, marker));
        return [.. notes.OfType<string>()];
    }

    // A copy loses its generation before its files change.
    private static bool IsUnchanged(VolumeDetails volume) => VolumeFolder.Find(volume)?.ReadMarker()?.Generation > 0;

    private async Task<string?> ReplaceAsync(VolumeDetails volume, VolumeSpec spec, string folder, CancellationToken ct)
    {
        if (VolumeFolder.Find(volume) is { HasPlainData: true } plain)
        {
            var note = await _preserver.ReplaceAsync(volume, spec.Stack, folder, ct);
            new ProjectVolume(plain).MarkRestored();
            return note;
        }

        var lineage = VolumeFolder.Find(volume)?.ReadMarker()?.Lineage;
        var aside = await _preserver.CreateAsideAsync(volume.Name, spec.Stack, lineage, ct);
        await archiver.ReadAsync(volume, tar => archiver.WriteAsync(aside, tar, ct), ct);
        volumes.Markers.Write(volume, _ => new VolumeCopy(volume.Name, 0, VolumeCopyState.Incomplete));
        using var root = FolderHandle.Open(folder);
        await FolderTarWriter.PipeAsync(root, tar => archiver.WriteAsync(volume, tar, ct), ct);
        return StaleCopyPreserver.Describe(volume.Name, aside);
    }
}
