using Gantry.Host.Files;
using Gantry.Host.Restic;
using Gantry.Model.Volumes;
using Gantry.Worker.Volumes.Files;

namespace Gantry.Worker.Volumes.Backups;

/// <summary>Puts restored files in the place of a host folder. Those that it had are kept beside it.</summary>
/// <param name="name">The path on the node.</param>
/// <param name="snapshot">The ID of the snapshot that it gets.</param>
internal sealed class HostFolderInstaller(string name, string snapshot, INodeStorage storage, TimeProvider time)
    : IDisposable
{
    private string _target = "";
    private string? _staging;

    private bool IsFilledInPlace => _staging == Path.Combine(_target, VolumeFolder.StagingName);

    /// <summary>While the files are moved one by one, those that are left are here. A restore of the same snapshot moves the rest.</summary>
    private string RestFolder => Path.Combine(_target, VolumeFolder.StagingName, snapshot);

    /// <returns>The folder for the download; null if an interrupted restore has left the files.</returns>
    /// <exception cref="InvalidDataException">A container uses the host folder.</exception>
    public async Task<string?> PrepareAsync(CancellationToken ct)
    {
        await storage.Volumes.ThrowIfUsedAsync(name, allowsTasks: false, ct);
        var path = storage.HostFolders.GetPath(name).TrimEnd('/');
        _target = VolumeFolder.Locate(UnixFileSystem.GetRealPath(path) ?? path);

        if (Directory.Exists(RestFolder))
        {
            _staging = Path.GetDirectoryName(RestFolder);
            return null;
        }

        // An empty folder may be the mount point of a new disk, which cannot be renamed.
        var isEmpty = Directory.Exists(_target) && !VolumeInspector.HasFiles(_target);
        _staging = isEmpty ? Path.Combine(_target, VolumeFolder.StagingName) : _target + VolumeFolder.StagingName;
        ScratchFolder.Delete(_staging);
        Directory.CreateDirectory(Path.GetDirectoryName(_staging)!);
        return Directory
            .CreateDirectory(_staging, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute)
            .FullName;
    }

    /// <returns>Where the replaced files are, for the user; null if there were none.</returns>
    /// <inheritdoc cref="PrepareAsync" path="/exception"/>
    public async Task<string?> InstallAsync()
    {
        await storage.Volumes.ThrowIfUsedAsync(name, allowsTasks: false, CancellationToken.None);
        var data = Path.Combine(_staging!, ResticClient.DataFolder);
        var note = IsFilledInPlace ? MoveEntries(data) : Replace(data);
        using var installed = FolderHandle.Open(_target);
        installed.FlushFileSystem();
        return note;
    }

    public void Dispose()
    {
        if (_staging is not null && !(IsFilledInPlace && Directory.Exists(RestFolder)))
            ScratchFolder.Delete(_staging);
    }

    private string? MoveEntries(string data)
    {
        if (!Directory.Exists(RestFolder))
        {
            if (VolumeInspector.HasFiles(_target))
                throw new InvalidDataException($"Files have appeared in {name} during the restore. Run it again.");
            Directory.Move(data, RestFolder);
        }

        using var from = FolderHandle.Open(RestFolder);
        using var to = FolderHandle.Open(_target);
        var (source, target, status) = (
            new FolderWriter(from),
            new FolderWriter(to),
            from.FindStatus(FolderHandle.Self)!.Value
        );
        target.SetAccess(
            new FileEntry("", FileEntryType.Directory)
            {
                Mode = status.Mode & 0xfff,
                User = status.User,
                Group = status.Group,
            }
        );
        foreach (var entry in from.List().Except(to.List()))
            source.Move(entry, target, entry);
        ScratchFolder.Delete(_staging!);
        return null;
    }

    private string? Replace(string data)
    {
        var kept = Directory.Exists(_target) ? SetAsideVolumeName.Create(_target, time.GetUtcNow()) : null;
        if (kept is not null && LibC.Rename(_target, kept) < 0)
            throw new IOException(
                $"{LibC.CreateException("rename", name).Message} If it is a mount point, move its files away first, or restore with --as."
            );
        LibC.Check(LibC.Rename(data, _target), "rename", data);
        return kept is null
            ? null
            : $"The files that {name} had are kept beside it, in {Path.GetFileName(kept)}. Gantry does not remove them.";
    }
}
