using System.Runtime.InteropServices;

namespace Gantry.Cli.Client;

/// <summary>
/// Lets one process at a time replace the files of a folder. A lock on such a file would be lost when it is replaced.
/// </summary>
internal sealed class FolderLock : IDisposable
{
    private const int Exclusive = 2;
    private const int Unlock = 8;

    private readonly int _descriptor;

    private FolderLock(int descriptor) => _descriptor = descriptor;

    /// <summary>Waits for the lock.</summary>
    /// <returns>Null where folders cannot be locked: on Windows, and on some network file systems.</returns>
    public static FolderLock? TryAcquire(string folder)
    {
        if (OperatingSystem.IsWindows())
            return null;
        var descriptor = Open(folder, flags: 0);
        if (descriptor < 0)
            return null;
        if (SetLock(descriptor, Exclusive) == 0)
            return new FolderLock(descriptor);
        _ = Close(descriptor);
        return null;
    }

    public void Dispose()
    {
        // Closing is not enough if a child process has inherited the descriptor.
        _ = SetLock(_descriptor, Unlock);
        _ = Close(_descriptor);
    }

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "flock")]
    private static extern int SetLock(int descriptor, int operation);

    [DllImport("libc", EntryPoint = "close")]
    private static extern int Close(int descriptor);
}
