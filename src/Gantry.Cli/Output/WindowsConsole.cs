using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using System.Text;

namespace Gantry.Cli.Output;

/// <summary>Implements <see cref="Terminal"/> on Windows, for the three standard descriptors.</summary>
[SupportedOSPlatform("windows")]
internal static partial class WindowsConsole
{
    private const uint ProcessedInput = 0x1;
    private const uint LineInput = 0x2;
    private const uint EchoInput = 0x4;
    private const uint VirtualTerminalInput = 0x200;

    private const uint VirtualTerminalOutput = 0x4;
    private const uint NoReturnAfterNewline = 0x8;

    public static bool Is(int descriptor) => GetConsoleMode(GetHandle(descriptor), out _) != 0;

    public static Stream Open(int descriptor)
    {
        var isInput = descriptor == Terminal.StandardInput;
        if (!Is(descriptor))
            return isInput ? Console.OpenStandardInput() : new FileDescriptorStream(descriptor);

        // With UTF-16, .NET bypasses the code page of the console. A changed code page would outlast this process.
        var console = isInput ? OpenInput() : OpenOutput(descriptor);
        return Encoding.CreateTranscodingStream(console, Encoding.Unicode, Encoding.UTF8);
    }

    /// <summary>Writes all bytes. The streams of <see cref="Console"/> do not report a closed pipe.</summary>
    /// <exception cref="FileDescriptorException">The system call failed.</exception>
    public static void Write(int descriptor, ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            if (WriteFile(GetHandle(descriptor), buffer, buffer.Length, out var count, overlapped: 0) == 0)
                throw new FileDescriptorException(Marshal.GetLastPInvokeError());
            buffer = buffer[count..];
        }
    }

    public static IDisposable? EnterRawMode(int descriptor) =>
        ChangeMode(descriptor, set: VirtualTerminalInput, clear: ProcessedInput | LineInput | EchoInput) is { } input
            ? input with
            {
                Next = ChangeMode(Terminal.StandardOutput, set: NoReturnAfterNewline),
            }
            : null;

    public static IDisposable? HideTyping(int descriptor) => ChangeMode(descriptor, clear: EchoInput);

    private static Stream OpenInput()
    {
        Console.InputEncoding = Encoding.Unicode;
        return Console.OpenStandardInput();
    }

    private static Stream OpenOutput(int descriptor)
    {
        // Escape sequences stay enabled, because another command of the same pipeline may still be writing.
        _ = ChangeMode(descriptor, set: VirtualTerminalOutput);
        Console.OutputEncoding = Encoding.Unicode;
        return descriptor == Terminal.StandardOutput ? Console.OpenStandardOutput() : Console.OpenStandardError();
    }

    private static ConsoleModeRestorer? ChangeMode(int descriptor, uint set = 0, uint clear = 0)
    {
        var handle = GetHandle(descriptor);
        return GetConsoleMode(handle, out var before) != 0 && SetConsoleMode(handle, (before | set) & ~clear) != 0
            ? new ConsoleModeRestorer(handle, before)
            : null;
    }

    // Input, output and error have the numbers -10, -11 and -12.
    private static nint GetHandle(int descriptor) => GetStdHandle(-10 - descriptor);

    [LibraryImport("kernel32.dll")]
    private static partial nint GetStdHandle(int number);

    [LibraryImport("kernel32.dll")]
    private static partial int GetConsoleMode(nint handle, out uint mode);

    [LibraryImport("kernel32.dll")]
    private static partial int SetConsoleMode(nint handle, uint mode);

    [LibraryImport("kernel32.dll", SetLastError = true)]
    private static partial int WriteFile(
        nint handle,
        ReadOnlySpan<byte> bytes,
        int size,
        out int count,
        nint overlapped
    );

    private sealed record ConsoleModeRestorer(nint Handle, uint Mode, ConsoleModeRestorer? Next = null) : IDisposable
    {
        public void Dispose()
        {
            // There is nothing else to do if the console is gone.
            _ = SetConsoleMode(Handle, Mode);
            Next?.Dispose();
        }
    }
}
