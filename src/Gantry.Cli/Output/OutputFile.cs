using System.Security.Cryptography;
using Gantry.Host.Files;

namespace Gantry.Cli.Output;

/// <summary>
/// Writes to a path that a user has named. A regular file is replaced atomically, also behind a symbolic link. Anything
/// else, such as a pipe or a device, is opened and written to, as <c>tar -f</c> does.
/// </summary>
internal static class OutputFile
{
    /// <param name="mode">
    /// The file permissions. Null keeps those of the replaced file, or uses the default. Ignored on Windows.
    /// </param>
    /// <exception cref="IOException">The file cannot be written. An earlier regular file is unchanged.</exception>
    /// <exception cref="UnauthorizedAccessException">
    /// The file cannot be written, or the path is a directory.
    /// </exception>
    public static async Task WriteAsync(string path, UnixFileMode? mode, Func<Stream, Task> write, CancellationToken ct)
    {
        if (FindReplaceable(path) is not { } target)
        {
            // Opening a pipe blocks until it has a reader.
            await using var stream = await Task.Run(() => Open(path, FileMode.Create, mode), ct).WaitAsync(ct);
            await write(stream);
            return;
        }

        var partial = $"{target}.{RandomNumberGenerator.GetHexString(8, lowercase: true)}.partial";
        if (!OperatingSystem.IsWindows() && File.Exists(target))
            mode ??= File.GetUnixFileMode(target);
        await using var file = Open(partial, FileMode.CreateNew, mode);
        try
        {
            await write(file);
            await file.FlushAsync(ct);
            RandomAccess.FlushToDisk(file.SafeFileHandle);
            File.Move(partial, target, overwrite: true);
        }
        finally
        {
            File.Delete(partial);
        }
    }

    /// <returns>
    /// The name that a new file must get to replace this one; null if the path must be written to as it is.
    /// </returns>
    public static string? FindReplaceable(string path)
    {
        if (OperatingSystem.IsWindows())
            return FindReplaceableOnWindows(path);
        var link = new FileInfo(path).LinkTarget;
        if (UnixFileSystem.FindType(path) is not { } type)
            return link is null ? path : null;

        // Paths such as /dev/stdout refer to an open file, so they cannot be replaced. On macOS, the entries of /dev/fd
        // are not links.
        var isDescriptor =
            (link is not null || OperatingSystem.IsMacOS())
            && Path.GetFullPath(path).Split('/') is [_, "dev" or "proc", ..];
        return type == FileEntryType.File && !isDescriptor ? UnixFileSystem.GetRealPath(path) : null;
    }

    /// <summary>Opens a file for writing, without a lock that would keep out the reader of a pipe.</summary>
    public static FileStream Open(string path, FileMode how, UnixFileMode? mode)
    {
        var options = new FileStreamOptions
        {
            Mode = how,
            Access = FileAccess.Write,
            Share = FileShare.ReadWrite,
        };

        // Windows renames an open file only if it is shared for deletion.
        if (OperatingSystem.IsWindows())
            options.Share |= FileShare.Delete;
        else
            options.UnixCreateMode = mode;
        return new FileStream(path, options);
    }

    private static string? FindReplaceableOnWindows(string path)
    {
        // The full names of pipes and of devices such as NUL have this prefix.
        var file = new FileInfo(path);
        if (file.FullName.StartsWith(@"\\.\", StringComparison.Ordinal) || Directory.Exists(path))
            return null;
        return file.LinkTarget is null ? path : file.ResolveLinkTarget(returnFinalTarget: true)?.FullName;
    }
}
