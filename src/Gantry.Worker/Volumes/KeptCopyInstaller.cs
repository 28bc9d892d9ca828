using Gantry.Model.Volumes;
using Gantry.Wire;
using Gantry.Worker.Docker.Mapping;
using Gantry.Worker.Volumes.Standbys;

namespace Gantry.Worker.Volumes;

/// <summary>Runs <see cref="NodeCommand.InstallKeptCopy"/>. Repeating it completes an attempt that was interrupted.</summary>
internal sealed class KeptCopyInstaller(NodeVolumeProvisioner volumes, VolumeInstaller installer)
{
    /// <returns>Notes for the user.</returns>
    public Task<IReadOnlyList<string>> RunAsync(NodeCommand.InstallKeptCopy command, CancellationToken ct) =>
        volumes.Transfers.RunAsync<IReadOnlyList<string>>([command.Spec.Name, command.Copy], async () =>
        {
            var copy = await volumes.FindAsync(command.Copy, ct) ?? throw new InvalidDataException("It was removed.");
            if (VolumeFolder.Find(copy) is not { HasPlainData: true } folder)
                throw new InvalidDataException(
                    $"Only Docker can read its files. Save them with 'gantry volume backup {copy.Name} FILE', and restore that file with 'gantry volume restore {command.Spec.Name} FILE'."
                );

            await volumes.ThrowIfUsedAsync(copy.Name, allowsTasks: false, ct);

            // A node mounts a volume without a name in the file only for the stack in its label, which may not exist now.
            var spec = command.Spec with
            {
                Stack = command.Spec.Stack ?? copy.Labels.GetValueOrDefault(GantryObjectLabels.Stack),
            };
            List<string> notes = [];
            if (Directory.Exists(folder.DataPath))
            {
                if (copy.Labels.ContainsKey(VolumeStandby.Label))
                    RequireWhole(new StandbyCopy(folder), ct);
                notes = await installer.InstallAsync([spec], [folder.DataPath], mustBePlain: false, ct);
            }
            else if (
                await volumes.FindAsync(spec.Name, ct) is { } volume
                && VolumeFolder.Find(volume)?.ReadMarker()?.State == VolumeCopyState.Incomplete
            )
            {
                volumes.Markers.Write(volume, marker => VolumeCopyRules.GetRestoredMarker(spec, marker));
            }

            // The engine cannot remove a volume without this folder.
            Directory.CreateDirectory(folder.DataPath);
            await volumes.RemoveUnusedAsync(copy.Name, CancellationToken.None);
            return notes;
        });

    private static void RequireWhole(StandbyCopy standby, CancellationToken ct)
    {
        standby.Settle(committed: null, ct);
        if (standby.State is not { SyncedAt: not null, InstalledInode: null } || standby.HasChanged(ct))
            throw new InvalidDataException(
                "No sync has completed it, or its files were changed since. To export what is there, use 'gantry volume backup'."
            );
    }
}
