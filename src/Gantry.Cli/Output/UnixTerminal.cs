using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gantry.Cli.Output;

/// <summary>Implements <see cref="Terminal"/> on Linux and macOS.</summary>
[UnsupportedOSPlatform("windows")]
internal static partial class UnixTerminal
{
    private const int ApplyNow = 0;

    // struct termios is 60 bytes with glibc on Linux and 72 on macOS. We restore it unchanged and only look at the echo
    // flag.
    private const int TermiosBytes = 256;

    private const nuint WindowSizeRequest = 0x5413;

    public static bool Is(int descriptor) => IsTerminal(descriptor) == 1;

    public static bool IsInForeground(int descriptor) => GetForegroundGroup(descriptor) == GetProcessGroup();

    // ioctl is variadic. .NET cannot call such a function on macOS with an ARM processor.
    [UnsupportedOSPlatform("macos")]
    public static unsafe TerminalSize? GetSize(int descriptor)
    {
        var size = stackalloc ushort[4];
        return GetWindowSize(descriptor, WindowSizeRequest, size) == 0 && size[1] > 0
            ? new TerminalSize(size[1], size[0])
            : null;
    }

    public static unsafe IDisposable? EnterRawMode(int descriptor)
    {
        var before = new byte[TermiosBytes];
        fixed (byte* saved = before)
        {
            if (GetAttributes(descriptor, saved) != 0)
                return null;
        }

        var raw = before.ToArray();
        fixed (byte* changed = raw)
        {
            MakeRaw(changed);
            if (SetAttributes(descriptor, ApplyNow, changed) != 0)
                return null;
        }

        return new TerminalModeRestorer(descriptor, before);
    }

    public static unsafe IDisposable? HideTyping(int descriptor)
    {
        var before = new byte[TermiosBytes];
        fixed (byte* saved = before)
        {
            if (GetAttributes(descriptor, saved) != 0)
                return null;
        }

        // The fourth of the flag words, c_lflag: 32 bits each with glibc, 64 on macOS. ECHO is 8 in both.
        var hidden = before.ToArray();
        hidden[OperatingSystem.IsMacOS() ? 24 : 12] &= 0xff ^ 8;
        fixed (byte* changed = hidden)
        {
            return SetAttributes(descriptor, ApplyNow, changed) == 0
                ? new TerminalModeRestorer(descriptor, before)
                : null;
        }
    }

    [LibraryImport("libc", EntryPoint = "isatty")]
    private static partial int IsTerminal(int descriptor);

    [LibraryImport("libc", EntryPoint = "tcgetpgrp")]
    private static partial int GetForegroundGroup(int descriptor);

    [LibraryImport("libc", EntryPoint = "getpgrp")]
    private static partial int GetProcessGroup();

    [LibraryImport("libc", EntryPoint = "ioctl")]
    private static unsafe partial int GetWindowSize(int descriptor, nuint request, ushort* size);

    [LibraryImport("libc", EntryPoint = "tcgetattr")]
    private static unsafe partial int GetAttributes(int descriptor, byte* termios);

    [LibraryImport("libc", EntryPoint = "tcsetattr")]
    private static unsafe partial int SetAttributes(int descriptor, int when, byte* termios);

    [LibraryImport("libc", EntryPoint = "cfmakeraw")]
    private static unsafe partial void MakeRaw(byte* termios);

    private sealed class TerminalModeRestorer(int descriptor, byte[] before) : IDisposable
    {
        public unsafe void Dispose()
        {
            fixed (byte* saved = before)
            {
                // There is nothing else to do if the terminal is gone.
                _ = SetAttributes(descriptor, ApplyNow, saved);
            }
        }
    }
}
