using System.Runtime.InteropServices;

namespace Gantry.Cli.Output;

/// <summary>Reads the size of the terminal behind a file descriptor, and switches it to raw mode.</summary>
internal static class Terminal
{
    public const int StandardInput = 0;
    public const int StandardOutput = 1;
    public const int StandardError = 2;

    private static readonly TimeSpan SizePollInterval = TimeSpan.FromMilliseconds(250);

    public static bool Is(int descriptor) =>
        OperatingSystem.IsWindows() ? WindowsConsole.Is(descriptor) : UnixTerminal.Is(descriptor);

    /// <summary>Whether the user has typed a line. It stays unread. A process in the background gets none.</summary>
    public static bool HasTypedLine() =>
        OperatingSystem.IsWindows()
            ? Console.KeyAvailable
            : UnixTerminal.IsInForeground(StandardInput) && FileDescriptorIo.HasInput(StandardInput);

    /// <summary>Opens a standard stream. Text from and to a terminal is UTF-8; other bytes are unchanged.</summary>
    public static Stream Open(int descriptor) =>
        OperatingSystem.IsWindows() ? WindowsConsole.Open(descriptor) : new FileDescriptorStream(descriptor);

    /// <returns>Null if the descriptor is not a terminal.</returns>
    public static TerminalSize? GetSize(int descriptor)
    {
        if (OperatingSystem.IsLinux())
            return UnixTerminal.GetSize(descriptor);
        return Is(descriptor) && Console.WindowWidth is > 0 and var columns
            ? new TerminalSize(columns, Console.WindowHeight)
            : null;
    }

    /// <summary>Reports changes of the terminal's size until the result is disposed.</summary>
    public static IDisposable WatchSize(Action onResize, TimeProvider time)
    {
        if (!OperatingSystem.IsWindows())
            return PosixSignalRegistration.Create(PosixSignal.SIGWINCH, _ => onResize());

        // Windows has no signal for this.
        var size = GetSize(StandardOutput);
        return time.CreateTimer(_ => Poll(), state: null, SizePollInterval, SizePollInterval);

        void Poll()
        {
            var before = size;
            size = GetSize(StandardOutput);
            if (size != before)
                onResize();
        }
    }

    /// <summary>Sends every key to the other side, including Ctrl-C, until the result is disposed.</summary>
    /// <returns>Null if the descriptor is not a terminal.</returns>
    public static IDisposable? EnterRawMode(int descriptor) =>
        OperatingSystem.IsWindows() ? WindowsConsole.EnterRawMode(descriptor) : UnixTerminal.EnterRawMode(descriptor);

    /// <summary>Hides typed text until the result is disposed.</summary>
    /// <returns>Null if the descriptor is not a terminal.</returns>
    public static IDisposable? HideTyping(int descriptor) =>
        OperatingSystem.IsWindows() ? WindowsConsole.HideTyping(descriptor) : UnixTerminal.HideTyping(descriptor);
}

/// <summary>The size of a terminal in characters.</summary>
internal readonly record struct TerminalSize(int Columns, int Rows);
