using Gantry.Model.Deployments;

namespace Gantry.Store.Sqlite;

/// <summary>
/// Holds disk space beside the database, so that an operator can stop or remove what has filled the disk. Other changes do
/// not get it, because they would use it up before the operator arrives. Not thread-safe.
/// </summary>
internal sealed class ReserveFile(string databasePath, TimeProvider time)
{
    public const string Extension = ".reserve";

    private const long MaxBytes = 16 << 20;

    /// <summary>Small, because the program that has filled the disk takes whatever a commit leaves.</summary>
    private const long StepBytes = 64 << 10;

    /// <summary>A removal needs further commits: decisions, reports, and perhaps a new session of the worker.</summary>
    private static readonly TimeSpan RemovalTime = TimeSpan.FromMinutes(5);

    private readonly string _path = Path.GetFullPath(databasePath + Extension);
    private long? _removalStartedAt;
    private bool _isComplete;

    /// <summary>Gives some space back to the disk, if the batch starts a removal or follows one.</summary>
    /// <returns>Whether the batch is worth another attempt.</returns>
    public bool TryRelease(WriteBatch refused)
    {
        TrackRemoval(refused);
        if (_removalStartedAt is not { } start || time.GetElapsedTime(start) > RemovalTime || GetLength() == 0)
            return false;

        _isComplete = false;
        try
        {
            using var file = File.OpenWrite(_path);
            file.SetLength(Math.Max(0, file.Length - StepBytes));
            return true;
        }
        catch (IOException)
        {
            // A copy-on-write file system needs space even for this. The caller reports the full disk.
            return false;
        }
    }

    /// <summary>Creates or refills the file after a commit, if the disk has room for twice its size.</summary>
    public void Refill(WriteBatch saved)
    {
        TrackRemoval(saved);
        if (_isComplete)
            return;

        try
        {
            var disk = new DriveInfo(Path.GetDirectoryName(_path)!);
            var size = Math.Min(MaxBytes, disk.TotalSize / 20);
            // Also if it has its length: the file of a data directory that was copied may hold no space.
            if (disk.AvailableFreeSpace > 2 * size)
                Allocate(size);
            _isComplete = GetLength() >= size;
        }
        catch (Exception ex) when (ex is IOException or UnauthorizedAccessException)
        {
            // The commit is saved, and the next one tries again.
        }
    }

    private static bool StartsRemoval(VersionedWrite change) =>
        change.Write
            is {
                Old: null,
                Value: Deployment { Kind: DeploymentTrigger.Remove or DeploymentTrigger.Stop }
                    or Deployment { Replicas: 0 }
            };

    private void TrackRemoval(WriteBatch batch)
    {
        if (batch.Writes.Any(StartsRemoval))
            _removalStartedAt = time.GetTimestamp();
    }

    private long GetLength() => new FileInfo(_path) is { Exists: true } file ? file.Length : 0;

    private void Allocate(long size)
    {
        var options = new FileStreamOptions
        {
            Mode = FileMode.Create,
            Access = FileAccess.Write,
            PreallocationSize = size,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        using var file = new FileStream(_path, options);
        file.SetLength(size);
    }
}
