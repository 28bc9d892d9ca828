using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gantry.Host.Files;

/// <summary>Finds the file behind a path. .NET does not tell a regular file from a pipe or a device.</summary>
[UnsupportedOSPlatform("windows")]
public static class UnixFileSystem
{
    private const int AtWorkingDirectory = -100;
    private const int NoFollow = 0x100;
    private const uint TypeField = 1;
    private const uint BasicFields = 0x7ff;

    /// <summary>Returns the type of a file, following symbolic links.</summary>
    /// <returns>Null if the file does not exist or cannot be reached.</returns>
    public static FileEntryType? FindType(string path)
    {
        if (OperatingSystem.IsMacOS())
            return FindTypeOnMacOS(path);
        return GetStatus(AtWorkingDirectory, path, flags: 0, TypeField, out var status) < 0 ? null : status.Type;
    }

    /// <summary>Returns the owner and the mode of a file, or of a symbolic link itself.</summary>
    /// <exception cref="IOException">The file cannot be reached.</exception>
    [SupportedOSPlatform("linux")]
    public static FileStatus GetLinkStatus(string path) =>
        GetStatus(AtWorkingDirectory, path, NoFollow, BasicFields, out var status) == 0
            ? status
            : throw new IOException($"Cannot read {path}.");

    public static string? GetRealPath(string path) => GetRealPath(path, buffer: 0);

    private static FileEntryType? FindTypeOnMacOS(string path)
    {
        // struct stat has 144 bytes. It starts with st_dev (32 bits) and st_mode (16 bits).
        var status = new ushort[72];
        var isIntel = RuntimeInformation.ProcessArchitecture == Architecture.X64;
        var result = isIntel ? GetIntelMacStatus(path, status) : GetArmMacStatus(path, status);
        return result < 0 ? null : (FileEntryType)(status[2] & FileStatus.TypeMask);
    }

    [DllImport("libc", EntryPoint = "statx")]
    private static extern int GetStatus(
        int folder,
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        int flags,
        uint mask,
        out FileStatus status
    );

    [DllImport("libc", EntryPoint = "stat")]
    private static extern int GetArmMacStatus([MarshalAs(UnmanagedType.LPUTF8Str)] string path, [Out] ushort[] status);

    [DllImport("libc", EntryPoint = "stat$INODE64")]
    private static extern int GetIntelMacStatus(
        [MarshalAs(UnmanagedType.LPUTF8Str)] string path,
        [Out] ushort[] status
    );

    [DllImport("libc", EntryPoint = "realpath")]
    [return: MarshalAs(UnmanagedType.LPUTF8Str)]
    private static extern string? GetRealPath([MarshalAs(UnmanagedType.LPUTF8Str)] string path, nint buffer);
}
