using System.Runtime.InteropServices;
using System.Text;
using Gantry.Host.Files;
using Microsoft.Win32.SafeHandles;

namespace Gantry.Worker.Volumes.Files;

/// <summary>
/// The file system calls that .NET does not offer. Names are passed as bytes with a terminating zero, because a file
/// name need not be UTF-8.
/// </summary>
internal static partial class LibC
{
    public const int NoEntry = 2;
    public const int NoDeviceOrAddress = 6;
    public const int Exists = 17;
    public const int NotADirectory = 20;
    public const int IsADirectory = 21;
    public const int InvalidArgument = 22;
    public const int TooManyLinks = 40;
    public const int NoData = 61;
    public const int NotSupported = 95;

    public const int OpenReadWrite = 0x2;
    public const int OpenCreateNew = 0x40 | 0x80;
    public const int OpenNonBlocking = 0x800;
    public const int OpenCloseOnExec = 0x80000;

    public const int AtNoFollow = 0x100;
    public const int AtRemoveDirectory = 0x200;
    public const int AtEmptyPath = 0x1000;

    public const int SeekData = 3;
    public const int SeekHole = 4;

    /// <summary><c>FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE</c>.</summary>
    public const int PunchHole = 3;

    /// <summary><c>STATX_BASIC_STATS</c>.</summary>
    public const uint BasicStatus = 0x7ff;

    private const string Library = "libc";

    // Source: the kernel's asm/fcntl.h, which differs between the two architectures for these flags.
    public static int OpenDirectory => IsArm ? 0x4000 : 0x10000;

    public static int OpenNoFollow => IsArm ? 0x8000 : 0x20000;

    public static int LastError => Marshal.GetLastPInvokeError();

    private static bool IsArm => RuntimeInformation.ProcessArchitecture == Architecture.Arm64;

    /// <param name="name">One character for each byte, see <see cref="FileEntry"/>.</param>
    public static byte[] ToBytes(string name) => Encoding.Latin1.GetBytes(name + '\0');

    /// <summary>Creates the exception for the last failed call.</summary>
    /// <param name="action">Follows "Cannot", for example <c>open</c>.</param>
    public static IOException CreateException(string action, string name)
    {
        var error = LastError;
        var displayText = Encoding.UTF8.GetString(Encoding.Latin1.GetBytes(name));
        return new IOException($"Cannot {action} '{displayText}': {Marshal.GetPInvokeErrorMessage(error)}.", error);
    }

    /// <exception cref="IOException">The result is negative.</exception>
    public static void Check(long result, string action, string name)
    {
        if (result < 0)
            throw CreateException(action, name);
    }

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Open(string path, int flags);

    [LibraryImport(Library, EntryPoint = "openat", SetLastError = true)]
    public static partial int OpenAt(SafeFileHandle folder, byte[] name, int flags, int mode);

    [LibraryImport(Library, EntryPoint = "getdents64", SetLastError = true)]
    public static partial nint ReadDirectory(SafeFileHandle folder, Span<byte> buffer, nuint size);

    // LibraryImport does not accept a struct of another assembly.
    [DllImport(Library, EntryPoint = "statx", SetLastError = true)]
    public static extern int GetStatus(SafeFileHandle folder, byte[] name, int flags, uint mask, out FileStatus status);

    [LibraryImport(Library, EntryPoint = "fstatfs", SetLastError = true)]
    public static partial int GetFileSystemStatus(SafeFileHandle file, Span<long> status);

    [LibraryImport(Library, EntryPoint = "statfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int GetFileSystemStatus(string path, Span<long> status);

    [LibraryImport(Library, EntryPoint = "readlinkat", SetLastError = true)]
    public static partial nint ReadLink(SafeFileHandle folder, byte[] name, Span<byte> buffer, nuint size);

    [LibraryImport(Library, EntryPoint = "lseek", SetLastError = true)]
    public static partial long Seek(SafeFileHandle file, long offset, int whence);

    [LibraryImport(Library, EntryPoint = "mkdirat", SetLastError = true)]
    public static partial int CreateDirectory(SafeFileHandle folder, byte[] name, int mode);

    [LibraryImport(Library, EntryPoint = "mknodat", SetLastError = true)]
    public static partial int CreateNode(SafeFileHandle folder, byte[] name, int mode, ulong device);

    [LibraryImport(Library, EntryPoint = "symlinkat", SetLastError = true)]
    public static partial int CreateSymbolicLink(byte[] target, SafeFileHandle folder, byte[] name);

    [LibraryImport(Library, EntryPoint = "linkat", SetLastError = true)]
    public static partial int CreateLink(
        SafeFileHandle oldFolder,
        byte[] oldName,
        SafeFileHandle folder,
        byte[] name,
        int flags
    );

    [LibraryImport(Library, EntryPoint = "unlinkat", SetLastError = true)]
    public static partial int Unlink(SafeFileHandle folder, byte[] name, int flags);

    [LibraryImport(Library, EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    [LibraryImport(Library, EntryPoint = "renameat2", SetLastError = true)]
    public static partial int RenameAt(
        SafeFileHandle oldFolder,
        byte[] oldName,
        SafeFileHandle folder,
        byte[] name,
        int flags
    );

    [LibraryImport(Library, EntryPoint = "fchownat", SetLastError = true)]
    public static partial int SetOwner(SafeFileHandle folder, byte[] name, uint user, uint group, int flags);

    [LibraryImport(Library, EntryPoint = "fchmodat", SetLastError = true)]
    public static partial int SetMode(SafeFileHandle folder, byte[] name, int mode, int flags);

    [LibraryImport(Library, EntryPoint = "fchown", SetLastError = true)]
    public static partial int SetOwner(SafeFileHandle file, uint user, uint group);

    [LibraryImport(Library, EntryPoint = "fchmod", SetLastError = true)]
    public static partial int SetMode(SafeFileHandle file, int mode);

    [LibraryImport(Library, EntryPoint = "flistxattr", SetLastError = true)]
    public static partial nint ListAttributes(SafeFileHandle file, Span<byte> buffer, nuint size);

    [LibraryImport(Library, EntryPoint = "utimensat", SetLastError = true)]
    public static partial int SetTimes(SafeFileHandle folder, byte[] name, ReadOnlySpan<long> times, int flags);

    [LibraryImport(Library, EntryPoint = "fallocate", SetLastError = true)]
    public static partial int Allocate(SafeFileHandle file, int mode, long offset, long length);

    [LibraryImport(Library, EntryPoint = "syncfs", SetLastError = true)]
    public static partial int FlushFileSystem(SafeFileHandle file);

    [LibraryImport(Library, EntryPoint = "llistxattr", SetLastError = true)]
    public static partial nint ListAttributes(byte[] path, Span<byte> buffer, nuint size);

    [LibraryImport(Library, EntryPoint = "lgetxattr", SetLastError = true)]
    public static partial nint GetAttribute(byte[] path, byte[] name, Span<byte> buffer, nuint size);

    [LibraryImport(Library, EntryPoint = "lsetxattr", SetLastError = true)]
    public static partial int SetAttribute(byte[] path, byte[] name, byte[] value, nuint size, int flags);

    [LibraryImport(Library, EntryPoint = "lremovexattr", SetLastError = true)]
    public static partial int RemoveAttribute(byte[] path, byte[] name);

    [LibraryImport("libc", EntryPoint = "futimens", SetLastError = true)]
    public static partial int SetTimes(SafeFileHandle file, ReadOnlySpan<long> times);
}
