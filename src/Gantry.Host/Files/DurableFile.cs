using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gantry.Host.Files;

/// <summary>
/// Writes small files that must survive a crash and a power loss: identities, keys, tokens, contexts.
/// </summary>
public static class DurableFile
{
    /// <summary>The extension of a file that is still being written.</summary>
    public const string DraftExtension = ".new";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    /// <summary>
    /// Replaces the file: whenever the machine stops, it has the old content or the new one, never a part. Only its
    /// owner can read it; on Windows, it inherits the permissions of its folder. The new content is on the disk when
    /// this returns.
    /// </summary>
    /// <exception cref="IOException">It could not be written; the old file is unchanged.</exception>
    /// <exception cref="UnauthorizedAccessException">As above.</exception>
    public static void Write(string path, ReadOnlySpan<byte> content)
    {
        // Several commands may write the context file at the same time.
        var draft = $"{path}.{Environment.ProcessId}{DraftExtension}";
        File.Delete(draft);
        try
        {
            var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
            if (!OperatingSystem.IsWindows())
                options.UnixCreateMode = OwnerOnly;
            using (var file = new FileStream(draft, options))
            {
                file.Write(content);
                file.Flush(flushToDisk: true);
            }

            Move(draft, path);
        }
        catch
        {
            // It may contain a key, and takes space on a disk that is probably full.
            File.Delete(draft);
            throw;
        }
    }

    /// <summary>Renames a file, replacing any other of that name. The new name is on the disk when this returns.</summary>
    public static void Move(string source, string path)
    {
        File.Move(source, path, overwrite: true);
        if (!OperatingSystem.IsWindows())
            FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path)) ?? "/");
    }

    /// <summary>Deletes a file, if it exists. The deletion is on the disk when this returns.</summary>
    public static void Delete(string path)
    {
        File.Delete(path);
        if (!OperatingSystem.IsWindows())
            FlushFolder(Path.GetDirectoryName(Path.GetFullPath(path)) ?? "/");
    }

    // Without this, a power loss can undo the rename. .NET cannot open folders. Some file systems cannot flush them,
    // and then there is nothing else to do.
    [UnsupportedOSPlatform("windows")]
    private static void FlushFolder(string folder)
    {
        var descriptor = Open(folder, flags: 0);
        if (descriptor < 0)
            return;
        _ = Flush(descriptor);
        _ = Close(descriptor);
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "fsync")]
    private static extern int Flush(int descriptor);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int descriptor);
}
