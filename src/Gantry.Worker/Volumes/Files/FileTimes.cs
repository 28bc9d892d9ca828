using Gantry.Host.Files;

namespace Gantry.Worker.Volumes.Files;

/// <summary>Makes the ctime of files a proof that they have not changed. Methods block, and throw <see cref="IOException"/>.</summary>
/// <remarks>
/// A write through a memory mapping updates the times only if its page is clean, and on tmpfs never. Flushing makes all
/// pages clean.
/// </remarks>
internal static class FileTimes
{
    /// <summary>No time on this file system can be trusted.</summary>
    public const long Unreliable = long.MinValue;

    /// <summary>File times are coarse: a file that changed this shortly before a flush may change again unnoticed.</summary>
    private const int MarginSeconds = 2;

    // UTIME_NOW and UTIME_OMIT.
    private const long Now = (1L << 30) - 1;
    private const long Omit = (1L << 30) - 2;

    /// <summary>The magic numbers of ext4, XFS and Btrfs.</summary>
    private static readonly long[] FileSystemsWithReliableTimes = [0xef53, 0x58465342, 0x9123683e];

    /// <returns>Files whose ctime is before this second get a new one with their next change; or <see cref="Unreliable"/>.</returns>
    public static long Flush(FolderHandle root, TimeProvider time)
    {
        Span<long> status = stackalloc long[16];
        if (LibC.GetFileSystemStatus(root.Handle, status) < 0 || !FileSystemsWithReliableTimes.Contains(status[0]))
            return Unreliable;
        var now = time.GetUtcNow().ToUnixTimeSeconds();
        root.FlushFileSystem();
        return now - MarginSeconds;
    }

    /// <param name="flushedAt">The result of <see cref="Flush"/>.</param>
    /// <returns>Null if an entry has changed since then, or may change unnoticed.</returns>
    public static SettledFolder? ScanSettled(FolderHandle root, long flushedAt, CancellationToken ct)
    {
        var (digest, files, isSettled) = (new FolderDigest(), new List<IndexedFile>(), true);

        // A change of a link or an extended attribute shows in the ctime.
        FolderScanner.ScanStatus(
            root,
            file =>
            {
                digest.Add(file.Entry);
                isSettled &= file.Status.ChangedAt.Seconds < flushedAt;
                if (file.Status.Type == FileEntryType.File)
                    files.Add(new(file.Entry.Path, FileVersion.FromStatus(file.Status), IsSettled: true));
            },
            ct
        );
        return isSettled ? new(digest.Value, files) : null;
    }

    /// <summary>Changes the mtime of some files by a second. A second call changes it back.</summary>
    public static void ToggleModified(FolderHandle root, HashSet<string> paths, CancellationToken ct) =>
        FolderScanner.Scan(
            root,
            file =>
            {
                var (seconds, nanoseconds) = file.Status.ModifiedAt;
                if (file.Content is { } content && paths.Contains(file.Entry.Path))
                    LibC.Check(
                        LibC.SetTimes(content, [0, Omit, seconds ^ 1, nanoseconds]),
                        "set the time of",
                        file.Entry.Path
                    );
            },
            ct
        );

    /// <summary>Gives a new ctime to the files that may change unnoticed, so that restic reads them again.</summary>
    /// <param name="flushedAt">The result of <see cref="Flush"/> before restic last read them.</param>
    public static void TouchUnsettled(FolderHandle root, long flushedAt, CancellationToken ct) =>
        FolderScanner.Scan(
            root,
            file =>
            {
                // The ctime cannot be set. Of all that changes it, the time of the last access matters least.
                if (file.Content is { } content && file.Status.ChangedAt.Seconds >= flushedAt)
                    LibC.Check(LibC.SetTimes(content, [0, Now, 0, Omit]), "set the time of", file.Entry.Path);
            },
            ct
        );
}

/// <summary>A folder that nothing writes to.</summary>
/// <param name="Digest">Of the names and the status of all entries.</param>
internal sealed record SettledFolder(UInt128 Digest, List<IndexedFile> Files);
