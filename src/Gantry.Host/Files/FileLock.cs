using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Host.Files;

/// <summary>
/// An exclusive lock between processes, by flock(2). .NET opens neither a folder nor a file that another process has locked.
/// </summary>
public sealed class FileLock : IDisposable
{
    private const int Exclusive = 2;
    private const int WithoutWaiting = 4;
    private const int Unlock = 8;

    private readonly SafeFileHandle _file;

    private FileLock(int descriptor) => _file = new SafeFileHandle(descriptor, ownsHandle: true);

    /// <summary>Opens or creates an empty file, without locking it.</summary>
    /// <exception cref="IOException">The file cannot be opened.</exception>
    public static FileLock OpenFile(string path) =>
        Create(path, UnixFileMode.UserRead | UnixFileMode.UserWrite) is >= 0 and var descriptor
            ? new FileLock(descriptor)
            : throw new IOException($"Cannot open {path}: {Marshal.GetLastPInvokeErrorMessage()}.");

    /// <summary>Waits for the lock on a folder. A lock on a file in it would be lost when that file is replaced.</summary>
    /// <returns>Null where folders cannot be locked: on Windows, and on some network file systems.</returns>
    public static FileLock? AcquireFolder(string folder)
    {
        if (OperatingSystem.IsWindows() || Open(folder, flags: 0) is not (>= 0 and var descriptor))
            return null;
        var folderLock = new FileLock(descriptor);
        if (SetLock(folderLock._file, Exclusive) == 0)
            return folderLock;
        folderLock.Dispose();
        return null;
    }

    /// <returns>False while another process has the lock.</returns>
    public bool TryAcquire() => SetLock(_file, Exclusive | WithoutWaiting) == 0;

    public void Dispose()
    {
        // Closing is not enough if a child process has inherited the descriptor.
        _ = SetLock(_file, Unlock);
        _file.Dispose();
    }

    [DllImport("libc", EntryPoint = "creat", SetLastError = true)]
    private static extern int Create([MarshalAs(UnmanagedType.LPUTF8Str)] string path, UnixFileMode mode);

    [DllImport("libc", EntryPoint = "open")]
    private static extern int Open([MarshalAs(UnmanagedType.LPUTF8Str)] string path, int flags);

    [DllImport("libc", EntryPoint = "flock")]
    private static extern int SetLock(SafeFileHandle file, int operation);
}
