using System.Runtime.Versioning;
using Gantry.Host.Files;
using Gantry.Model.Nodes;

namespace Gantry.Backup.Storage;

/// <summary>Keeps backups in a folder of this machine. Only their owner can read them.</summary>
[UnsupportedOSPlatform("windows")]
public sealed class FolderBackupStorage(string root) : IBackupStorage
{
    private const string PartialFile = ".partial";
    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private DiskBudget Budget { get; init; } = DiskBudget.Background;

    /// <summary>Returns the storage in a manager's data directory.</summary>
    public static FolderBackupStorage FromDataDirectory(string dataDirectory) =>
        new(Path.Combine(dataDirectory, "backups"));

    /// <summary>Returns the same folder for backups that must still fit when the others have filled the disk.</summary>
    public FolderBackupStorage WithSmallReserve() => new(root) { Budget = DiskBudget.State };

    /// <summary>Returns how many bytes may still be written.</summary>
    public long GetRoom() =>
        Budget.GetRoom(new DriveInfo(Directory.Exists(root) ? root : Path.GetDirectoryName(root)!));

    /// <summary>Deletes the files of writes that a crash has interrupted. No backup may be in progress.</summary>
    public void RemovePartialFiles()
    {
        var options = new EnumerationOptions
        {
            RecurseSubdirectories = true,
            AttributesToSkip = FileAttributes.ReparsePoint,
        };
        foreach (var file in Directory.Exists(root) ? Directory.GetFiles(root, $"{PartialFile}*", options) : [])
            File.Delete(file);
    }

    public string GetLocation(string path) =>
        path.Split('/').Contains("..")
            ? throw new BackupException($"'{path}' is not a valid name for a backup.")
            : Path.Join(root, path);

    public Task WriteAsync(string path, Func<Stream, Task> write, CancellationToken ct) =>
        TranslateErrorsAsync(path, async location =>
        {
            var folder = Directory
                .CreateDirectory(Path.GetDirectoryName(location)!, OwnerOnly | UnixFileMode.UserExecute)
                .FullName;
            var partial = Path.Combine(folder, PartialFile + Path.GetRandomFileName());
            try
            {
                await using var file = new FileStream(
                    partial,
                    new FileStreamOptions
                    {
                        Mode = FileMode.Create,
                        Access = FileAccess.Write,
                        UnixCreateMode = OwnerOnly,
                        BufferSize = 0,
                    }
                );
                await write(new DiskReserveStream(file, new DriveInfo(folder), Budget));
                RandomAccess.FlushToDisk(file.SafeFileHandle);
                DurableFile.Move(partial, location);
            }
            finally
            {
                File.Delete(partial);
            }
        });

    public async Task<Stream> OpenAsync(string path, CancellationToken ct)
    {
        var file = Stream.Null;
        await TranslateErrorsAsync(path, location => Task.FromResult(file = File.OpenRead(location)));
        return file;
    }

    public async Task<IReadOnlyList<StoredBackup>> ListAsync(string folder, CancellationToken ct)
    {
        var backups = new List<StoredBackup>();
        await TranslateErrorsAsync(folder, location =>
        {
            // The default options skip hidden files, such as a partial one.
            if (new DirectoryInfo(location) is { Exists: true } directory)
                backups.AddRange(
                    directory
                        .EnumerateFiles("*", new EnumerationOptions { RecurseSubdirectories = true })
                        .Select(file => new StoredBackup(Path.GetRelativePath(root, file.FullName), file.Length))
                );
            return Task.CompletedTask;
        });
        return backups;
    }

    public async Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct)
    {
        var names = new List<string>();
        await TranslateErrorsAsync(folder, location =>
        {
            if (new DirectoryInfo(location) is { Exists: true } directory)
                names.AddRange(directory.EnumerateDirectories().Select(inner => inner.Name));
            return Task.CompletedTask;
        });
        return names;
    }

    public Task DeleteAsync(string path, CancellationToken ct) => TranslateErrorsAsync(path, location =>
        {
            // As in S3, a missing folder is no error.
            if (Directory.Exists(Path.GetDirectoryName(location)))
                File.Delete(location);
            return Task.CompletedTask;
        });

    private async Task TranslateErrorsAsync(string path, Func<string, Task> access)
    {
        try
        {
            await access(GetLocation(path));
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            throw new BackupException($"Cannot access {GetLocation(path)}: {ex.Message}", ex);
        }
    }
}
