namespace Gantry.Backup.Storage;

/// <summary>A place that keeps backups under relative paths, such as <c>CLUSTER_ID/cluster/FILE</c>.</summary>
/// <remarks>Every operation throws <see cref="BackupException"/> if the storage fails.</remarks>
public interface IBackupStorage
{
    /// <summary>Returns the file name or URL by which commands read a backup.</summary>
    string GetLocation(string path);

    /// <summary>Writes a backup. It becomes visible only when it is complete.</summary>
    Task WriteAsync(string path, Func<Stream, Task> write, CancellationToken ct);

    /// <summary>Opens a backup for reading.</summary>
    Task<Stream> OpenAsync(string path, CancellationToken ct);

    /// <summary>Lists the backups in a folder and its subfolders, in any order.</summary>
    Task<IReadOnlyList<StoredBackup>> ListAsync(string folder, CancellationToken ct);

    /// <summary>Lists the names of the folders that are directly in a folder, in any order.</summary>
    Task<IReadOnlyList<string>> ListFoldersAsync(string folder, CancellationToken ct);

    Task DeleteAsync(string path, CancellationToken ct);
}

/// <summary>A backup in an <see cref="IBackupStorage"/>.</summary>
public sealed record StoredBackup(string Path, long Bytes);
