using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Gantry.Model.Files;

namespace Gantry.Cli.Output;

/// <summary>
/// Writes to a path that a user has named. A regular file is replaced atomically, also behind a symbolic link. Anything
/// else, such as a pipe or a device, is opened and written to, as <c>tar -f</c> does.
/// </summary>
internal static class OutputFile
{
    private const int AtWorkingDirectory = -100;
    private const uint TypeField = 1;

    /// <param name="mode">Null: that of the file that is replaced, or the default.</param>
    /// <exception cref="IOException">It cannot be written. An earlier regular file is unchanged.</exception>
    /// <exception cref="UnauthorizedAccessException">As above, or the path is a directory.</exception>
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
        await using var file = Open(
            partial,
            FileMode.CreateNew,
            mode ?? (File.Exists(target) ? File.GetUnixFileMode(target) : null)
        );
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
        var link = new FileInfo(path).LinkTarget;
        if (GetStatus(AtWorkingDirectory, path, flags: 0, TypeField, out var status) < 0)
            return link is null ? path : null;

        // /dev/stdout and its like stand for an open file, which a new file of the same name is not.
        var isDescriptor = link is not null && Path.GetFullPath(path).Split('/') is [_, "dev" or "proc", ..];
        return status.Type == FileEntryType.File && !isDescriptor ? GetRealPath(path, buffer: 0) : null;
    }

    /// <summary>Opens a file for writing, without a lock that would keep out the reader of a pipe.</summary>
    public static FileStream Open(string path, FileMode how, UnixFileMode? mode) =>
        new(
            path,
            new FileStreamOptions
            {
                Mode = how,
                Access = FileAccess.Write,
                Share = FileShare.ReadWrite,
                UnixCreateMode = mode,
            }
        );

    // .NET does not tell a regular file from a pipe or a device.
    [DllImport("libc", EntryPoint = "statx")]
    private static extern int GetStatus(
        int folder,
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        int flags,
        uint mask,
        out FileStatus status
    );

    [DllImport("libc", EntryPoint = "realpath")]
    [return: MarshalAs(UnmanagedType.LPUTF8Str)]
    private static extern string? GetRealPath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, nint buffer);
}
