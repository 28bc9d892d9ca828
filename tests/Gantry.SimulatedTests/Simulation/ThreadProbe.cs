using Microsoft.Win32.SafeHandles;

namespace Gantry.SimulatedTests.Simulation;

/// <summary>Asks the kernel whether a thread waits for work. It keeps its files open, because it is asked at each step.</summary>
/// <param name="folder">The thread's folder in <c>/proc</c>.</param>
internal sealed class ThreadProbe(string folder) : IDisposable
{
    private static readonly bool HasWaitChannels = File.Exists("/proc/self/wchan");

    private SafeFileHandle? _state;
    private SafeFileHandle? _waitChannel;

    /// <exception cref="IOException">The thread has ended.</exception>
    public bool IsAsleep() => ReadState() == 'S' && !(HasWaitChannels && IsBackingOff());

    public void Dispose()
    {
        _state?.Dispose();
        _waitChannel?.Dispose();
    }

    // source: proc_pid_stat(5), "PID (NAME) STATE …"
    private byte ReadState()
    {
        Span<byte> line = stackalloc byte[48];
        RandomAccess.Read(_state ??= File.OpenHandle($"{folder}/stat"), line, fileOffset: 0);
        return line[line.LastIndexOf((byte)')') + 2];
    }

    // The garbage collector and SQLite sleep for a few milliseconds in the middle of their work.
    // source: proc_pid_wchan(5)
    private bool IsBackingOff()
    {
        Span<byte> function = stackalloc byte[48];
        RandomAccess.Read(_waitChannel ??= File.OpenHandle($"{folder}/wchan"), function, fileOffset: 0);
        return function.IndexOf("nanosleep"u8) >= 0;
    }
}
