namespace Gantry.Host.Files;

/// <summary>Reads the header of a SQLite database (source: sqlite.org/fileformat.html).</summary>
public static class SqliteFile
{
    private const int VersionOffset = 18;

    /// <summary>Whether a path is a regular file with a database that keeps a write-ahead log beside it.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static bool HasWriteAheadLog(string path)
    {
        // Opening a pipe would block.
        if (!File.Exists(path) || (!OperatingSystem.IsWindows() && UnixFileSystem.FindType(path) != FileEntryType.File))
            return false;

        // This comes first, because closing a database of this process would release SQLite's locks on it.
        if (File.Exists($"{path}-wal"))
            return true;

        using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
        Span<byte> header = stackalloc byte[VersionOffset + 2];
        return RandomAccess.Read(file, header, fileOffset: 0) == header.Length
            && header.StartsWith("SQLite format 3\0"u8)
            && header[VersionOffset..] is [2, 2];
    }
}
