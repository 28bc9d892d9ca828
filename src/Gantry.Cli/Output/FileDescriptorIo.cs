using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gantry.Cli.Output;

/// <summary>
/// System calls on file descriptors, for the few places where the runtime's wrappers cost more than the work itself.
/// </summary>
[UnsupportedOSPlatform("windows")]
internal static partial class FileDescriptorIo
{
    private const short Readable = 1;
    private const short Writable = 4;

    // EINTR and EAGAIN.
    private const int Interrupted = 4;

    private static int WouldBlock => OperatingSystem.IsMacOS() ? 35 : 11;

    /// <returns>The number of bytes read, 0 at the end.</returns>
    /// <exception cref="FileDescriptorException">The system call failed.</exception>
    public static unsafe int Read(int descriptor, Span<byte> buffer)
    {
        fixed (byte* start = buffer)
        {
            while (true)
            {
                var count = ReadBytes(descriptor, start, (nuint)buffer.Length);
                if (count >= 0)
                    return (int)count;
                WaitOrThrow(descriptor, Readable);
            }
        }
    }

    /// <summary>Writes all bytes.</summary>
    /// <exception cref="FileDescriptorException">The system call failed.</exception>
    public static unsafe void Write(int descriptor, ReadOnlySpan<byte> buffer)
    {
        while (buffer.Length > 0)
        {
            nint count;
            fixed (byte* start = buffer)
                count = WriteBytes(descriptor, start, (nuint)buffer.Length);
            if (count < 0)
                WaitOrThrow(descriptor, Writable);
            else
                buffer = buffer[(int)count..];
        }
    }

    /// <summary>Whether a read would return at once.</summary>
    public static bool HasInput(int descriptor) => WaitUntilReady(descriptor, Readable, milliseconds: 0);

    /// <param name="events"><see cref="Readable"/> or <see cref="Writable"/>.</param>
    private static unsafe bool WaitUntilReady(int descriptor, short events, int milliseconds = Timeout.Infinite)
    {
        // A struct pollfd is the descriptor, then a word with the requested events in its lower half and the returned
        // ones in its upper half.
        var request = stackalloc int[] { descriptor, events };
        return PollAll(request, 1, milliseconds) > 0;
    }

    // Another process may have made a shared descriptor non-blocking.
    private static void WaitOrThrow(int descriptor, short events)
    {
        var error = Marshal.GetLastPInvokeError();
        if (error == WouldBlock)
            WaitUntilReady(descriptor, events);
        else if (error != Interrupted)
            throw new FileDescriptorException(error);
    }

    [LibraryImport("libc", EntryPoint = "read", SetLastError = true)]
    private static unsafe partial nint ReadBytes(int descriptor, byte* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static unsafe partial nint WriteBytes(int descriptor, byte* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "poll")]
    private static unsafe partial int PollAll(int* requests, nuint count, int milliseconds);
}
