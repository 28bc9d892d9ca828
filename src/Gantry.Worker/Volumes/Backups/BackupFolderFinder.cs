using Gantry.Model.Services;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Finds the files behind the names in a backup: those of volumes, and the paths of host folders.</summary>
internal sealed class BackupFolderFinder(INodeStorage storage, string workFolder)
{
    /// <returns>One for each name: null if only Docker can read its files.</returns>
    /// <inheritdoc cref="NodeVolumeProvisioner.GetCurrentAsync" path="/exception"/>
    public Task<VolumeFolder?[]> FindAsync(IEnumerable<string> names, CancellationToken ct) =>
        Task.WhenAll(names.Select(name => FindAsync(name, ct)));

    private async Task<VolumeFolder?> FindAsync(string name, CancellationToken ct)
    {
        if (HostPaths.IsPath(name))
            return ForHostFolder(name, name);
        var volume = await storage.Volumes.GetCurrentAsync(name, ct);
        return VolumeFolder.FindBoundPath(volume) is { } path
            ? ForHostFolder(name, path)
            : VolumeFolder.FindPlain(volume);
    }

    private VolumeFolder ForHostFolder(string name, string path)
    {
        var folder = VolumeFolder.ForHostFolder(name, storage.HostFolders.GetPath(path), workFolder);
        if (!Directory.Exists(folder.DataPath))
            throw new IOException($"Host folder {path} does not exist.");
        Directory.CreateDirectory(
            folder.ParentPath,
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
        );
        return folder;
    }
}
