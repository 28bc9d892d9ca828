using System.Runtime.InteropServices;

namespace Gantry.Host.Files;

/// <summary>The kernel's <c>struct statx</c>, whose layout is the same on every architecture.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
public readonly struct FileStatus
{
    /// <summary>The bits of a mode that hold the file type (<c>S_IFMT</c>), on Linux and macOS.</summary>
    public const int TypeMask = 0xf000;

    [field: FieldOffset(16)]
    public uint Links { get; }

    [field: FieldOffset(20)]
    public uint User { get; }

    [field: FieldOffset(24)]
    public uint Group { get; }

    [field: FieldOffset(28)]
    public ushort TypeAndMode { get; }

    [field: FieldOffset(32)]
    public ulong Inode { get; }

    [field: FieldOffset(40)]
    public long Bytes { get; }

    /// <summary>Space on the disk, in units of 512 bytes.</summary>
    [field: FieldOffset(48)]
    public long Sectors { get; }

    /// <summary>When its content or metadata last changed (ctime). Programs cannot set it.</summary>
    [field: FieldOffset(96)]
    public FileTime ChangedAt { get; }

    [field: FieldOffset(112)]
    public FileTime ModifiedAt { get; }

    [field: FieldOffset(128)]
    public uint DeviceMajor { get; }

    [field: FieldOffset(132)]
    public uint DeviceMinor { get; }

    /// <summary>Identifies the file system that the file is on.</summary>
    [field: FieldOffset(136)]
    public ulong FileSystem { get; }

    public FileEntryType Type => (FileEntryType)(TypeAndMode & TypeMask);

    public int Mode => TypeAndMode & ~TypeMask;
}

/// <summary>A file timestamp with nanosecond precision.</summary>
/// <param name="Seconds">Since 1970.</param>
public readonly record struct FileTime(long Seconds, uint Nanoseconds);
